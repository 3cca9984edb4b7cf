// A client that sends all kinds of writes, one after another, to its own keys, and records the responses in the
// history.
import type { Random } from "../../../../src/platform/base/index.ts";
import { etcdserverpb, services } from "../../../../src/wire/protobuf/index.ts";
import type { CallOutcome, EtcdClient } from "../../../support/etcd-client.ts";
import type { Change, History } from "./history.ts";

const { DeleteRangeRequest, LeaseGrantRequest, LeaseRevokeRequest, PutRequest } = etcdserverpb;
const { RequestOp, TxnRequest } = etcdserverpb;
const { DeleteRange, Put, Txn } = services["etcdserverpb.KV"];
const { LeaseGrant, LeaseRevoke } = services["etcdserverpb.Lease"];

/** Longer than any run. */
const leaseTtlSeconds = 36_000n;
const keysPerWriter = 40;
const noLease = 0n;
/** For leases without a chosen ID. */
const leaseIdMin = 1_000n;

export interface WriterOptions {
  /** Prefix of its keys. */
  readonly name: string;
  readonly random: Random;
  readonly valueBytesMax: number;
}

interface WriteResponse {
  readonly header: etcdserverpb.ResponseHeader | undefined;
}

export class Writer {
  readonly #history: History;
  readonly #options: WriterOptions;
  readonly #live = new Set<string>();
  #written = 0;

  constructor(history: History, options: WriterOptions) {
    this.#history = history;
    this.#options = options;
  }

  /** Ends early if the server does not respond. */
  async write(client: EtcdClient, count: number): Promise<void> {
    for (let done = 0; done < count; done++) {
      if (!(await this.#next(client))) return;
    }
  }

  /** A lease with keys attached. @returns whether all requests got a response */
  async lease(client: EtcdClient, id: bigint): Promise<boolean> {
    const request = LeaseGrantRequest.create({ id, ttl: leaseTtlSeconds });
    const isGranted = await this.#history.grant(id, () => hasResponse(client.call(LeaseGrant, request)));
    return isGranted && this.#put(client, this.#pair(`lease/${id}`, id));
  }

  /**
   * Deletes the key as well. There must be no concurrent writes: the response does not give the revision of the
   * deletion.
   */
  async revoke(client: EtcdClient, id: bigint): Promise<boolean> {
    const request = LeaseRevokeRequest.create({ id });
    let isDone = false;
    const key = `${this.#options.name}/lease/${id}`;
    await this.#history.write([{ key, value: undefined, lease: noLease }], async () => {
      let revision: number | undefined;
      isDone = await this.#history.revoke(id, async () => {
        revision = await revisionOf(client.call(LeaseRevoke, request));
        return revision !== undefined;
      });
      return revision;
    });
    return isDone;
  }

  #next(client: EtcdClient): Promise<boolean> {
    const { random, name } = this.#options;
    const kind = random.below(10);
    if (kind === 9) return this.lease(client, BigInt(random.below(2 ** 31)) + leaseIdMin);
    const key = `${random.below(keysPerWriter)}`;
    if (kind === 0 && this.#live.has(`${name}/${key}`)) return this.#delete(client, `${name}/${key}`);
    if (kind > 2) return this.#put(client, this.#pair(key));
    return this.#putTwo(client, [this.#pair(key), this.#pair(`${key}/other`)]);
  }

  #pair(key: string, lease = noLease): Change & { readonly value: Buffer } {
    const { random, name, valueBytesMax } = this.#options;
    // Random bytes are repeated, which is fast; the beginning makes the value unique.
    const value = Buffer.alloc(random.below(valueBytesMax) + 20, random.bytes(100));
    value.write(`${name}:${this.#written++}`);
    this.#live.add(`${name}/${key}`);
    return { key: `${name}/${key}`, value, lease };
  }

  #put(client: EtcdClient, change: Change & { readonly value: Buffer }): Promise<boolean> {
    return this.#history.write([change], () => revisionOf(client.call(Put, putOf(change))));
  }

  #putTwo(client: EtcdClient, changes: (Change & { readonly value: Buffer })[]): Promise<boolean> {
    const success = changes.map((change) => RequestOp.create({ requestPut: putOf(change) }));
    return this.#history.write(changes, () => revisionOf(client.call(Txn, TxnRequest.create({ success }))));
  }

  #delete(client: EtcdClient, key: string): Promise<boolean> {
    this.#live.delete(key);
    const request = DeleteRangeRequest.create({ key: Buffer.from(key) });
    return this.#history.write([{ key, value: undefined, lease: noLease }], () =>
      revisionOf(client.call(DeleteRange, request)),
    );
  }
}

function putOf({ key, value, lease }: Change & { readonly value: Buffer }): etcdserverpb.PutRequest {
  return PutRequest.create({ key: Buffer.from(key), value, lease });
}

async function hasResponse(call: Promise<CallOutcome<WriteResponse>>): Promise<boolean> {
  return (await call).kind === "answered";
}

async function revisionOf(call: Promise<CallOutcome<WriteResponse>>): Promise<number | undefined> {
  const outcome = await call;
  return outcome.kind === "answered" ? Number(outcome.response.header?.revision) : undefined;
}
