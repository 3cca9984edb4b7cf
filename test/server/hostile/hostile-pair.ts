// Both servers with the same small data, which no hostile request may change, and a client for each.
import assert from "node:assert/strict";
import { services } from "../../../src/wire/protobuf/index.ts";
import { hideKnownDifferences } from "../../conformance/known-differences.ts";
import { GrpcClient, type GrpcResult } from "../../support/grpc-client.ts";
import { onBoth, type ServerPair, startPair, stopPair } from "../../support/pair.ts";
import { prepared } from "./bad-requests.ts";
import { type RequestCase, sendRaw } from "./request-case.ts";

const { Compact, Put, Range } = services["etcdserverpb.KV"];
const { LeaseGrant, LeaseLeases } = services["etcdserverpb.Lease"];
const { HashKV } = services["etcdserverpb.Maintenance"];

const zero = Buffer.alloc(1);

export interface BothResponses {
  readonly appliance: GrpcResult;
  readonly upstream: GrpcResult;
}

export class HostilePair {
  readonly appliance: GrpcClient;
  readonly upstream: GrpcClient;
  readonly #pair: ServerPair;

  private constructor(pair: ServerPair) {
    this.#pair = pair;
    this.appliance = new GrpcClient(pair.subject.endpoint);
    this.upstream = new GrpcClient(pair.upstream.endpoint);
  }

  static async start(): Promise<HostilePair> {
    const both = new HostilePair(await startPair());
    await Promise.all([prepare(both.appliance), prepare(both.upstream)]);
    return both;
  }

  async stop(): Promise<void> {
    this.appliance.close();
    this.upstream.close();
    await stopPair(this.#pair);
  }

  async send(request: RequestCase): Promise<BothResponses> {
    const [appliance, upstream] = await Promise.all([
      sendRaw(this.appliance, request),
      sendRaw(this.upstream, request),
    ]);
    return { appliance, upstream };
  }

  /** Both processes are running, with the same keys, leases and history. */
  async checkState(): Promise<void> {
    await onBoth(this.#pair, async (server) => {
      assert.ok(!server.hasExited, `the ${server.kind} server lives:\n${server.logTail}`);
    });
    const [appliance, upstream] = await Promise.all([stateOf(this.appliance), stateOf(this.upstream)]);
    assert.deepEqual(appliance, upstream);
  }
}

/** Four keys of up to two versions, the oldest compacted away; one lease. */
async function prepare(client: GrpcClient): Promise<void> {
  for (const [n, name] of ["a", "b", "c", "d", "a", "b", "c"].entries()) {
    const value = Buffer.from(`value ${n}`);
    await client.call(Put, Put.request.create({ key: Buffer.from(name), value }));
  }
  const { lease: id, compacted } = prepared;
  await client.call(LeaseGrant, LeaseGrant.request.create({ id, ttl: 10_000n }));
  const revision = BigInt(compacted);
  await client.call(Compact, Compact.request.create({ revision, physical: true }));
}

async function stateOf(client: GrpcClient): Promise<readonly GrpcResult[]> {
  const hash = await client.call(HashKV, HashKV.request.create());
  return [
    await client.call(Range, Range.request.create({ key: zero, rangeEnd: zero })),
    await client.call(LeaseLeases, LeaseLeases.request.create()),
    "message" in hash ? { message: hideKnownDifferences(HashKV.path, hash.message) } : hash,
  ];
}
