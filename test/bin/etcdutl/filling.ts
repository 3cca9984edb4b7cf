// Fills a running etcd, upstream or the appliance, with all kinds of data; the same for the same seed.
import assert from "node:assert/strict";
import type { SeededRandom } from "../../../src/platform/base/testing/seeded-random.ts";
import { etcdserverpb, services } from "../../../src/wire/protobuf/index.ts";
import { EtcdClient } from "../../support/etcd-client.ts";

const {
  CompactionRequest,
  DeleteRangeRequest,
  HashKVRequest,
  LeaseGrantRequest,
  LeaseLeasesRequest,
  MemberListRequest,
  PutRequest,
  RequestOp,
  TxnRequest,
} = etcdserverpb;
const kv = services["etcdserverpb.KV"];
const lease = services["etcdserverpb.Lease"];

/** Maximum size of a request, without its frame. */
const largestValueBytes = 1_500_000;
const putsPerTxn = 100;

export interface FoundHash {
  readonly hash: number;
  readonly revision: number;
  readonly compactRevision: number;
}

/** A client of one member. */
export class Filler {
  readonly #client: EtcdClient;

  constructor(endpoint: string) {
    this.#client = new EtcdClient(endpoint);
  }

  /**
   * `keys` small ones; then some that are overwritten, deleted and leased, one as large as possible, and a compaction.
   */
  async fill(
    random: SeededRandom,
    { keys, leases }: { readonly keys: number; readonly leases: readonly bigint[] },
  ): Promise<void> {
    for (const id of leases) {
      await this.#client.request(lease.LeaseGrant, LeaseGrantRequest.create({ id, ttl: 6_000n }));
    }
    for (let at = 0; at < keys; at += putsPerTxn) {
      const success = Array.from({ length: Math.min(putsPerTxn, keys - at) }, (_, n) =>
        RequestOp.create({ requestPut: put(`bulk/${at + n}`, random.bytes(100)) }),
      );
      await this.#client.request(kv.Txn, TxnRequest.create({ success }));
    }
    for (let n = 0; n < 300; n++) await this.#step(random, leases);
    await this.#client.request(kv.Put, put("large", random.bytes(largestValueBytes)));
    const revision = BigInt((await this.hash()).revision - 100);
    await this.#client.request(kv.Compact, CompactionRequest.create({ revision, physical: true }));
    for (let n = 0; n < 50; n++) await this.#step(random, leases);
  }

  async #step(random: SeededRandom, leases: readonly bigint[]): Promise<void> {
    const key = `key ${random.below(40)}`;
    if (random.below(5) === 0) {
      await this.#client.request(kv.DeleteRange, DeleteRangeRequest.create({ key: Buffer.from(key) }));
      return;
    }
    const value = random.bytes(random.below(20) === 0 ? 50_000 : 100);
    await this.#client.request(kv.Put, put(key, value, leases[random.below(2 * leases.length)]));
  }

  /** HashKV of the newest revision. */
  async hash(): Promise<FoundHash> {
    const { HashKV } = services["etcdserverpb.Maintenance"];
    const response = await this.#client.request(HashKV, HashKVRequest.create({}));
    assert.ok(response.header !== undefined);
    return {
      hash: response.hash,
      revision: Number(response.header.revision),
      compactRevision: Number(response.compactRevision),
    };
  }

  /** IDs, in order. */
  async leases(): Promise<readonly string[]> {
    const { leases } = await this.#client.request(lease.LeaseLeases, LeaseLeasesRequest.create({}));
    return leases.map(({ id }) => `${id}`).sort();
  }

  async members(): Promise<readonly etcdserverpb.Member[]> {
    const { MemberList } = services["etcdserverpb.Cluster"];
    return (await this.#client.request(MemberList, MemberListRequest.create({}))).members;
  }

  close(): void {
    this.#client.close();
  }
}

function put(key: string, value: Buffer, id = 0n): etcdserverpb.PutRequest {
  return PutRequest.create({ key: Buffer.from(key), value, lease: id });
}
