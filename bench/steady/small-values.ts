// The traffic of a service registry: small values that are overwritten and deleted, and short sessions with leases.
import { etcdserverpb, services } from "../../src/wire/protobuf/index.ts";
import { keyOrder } from "../load/key-order.ts";
import { type Call, randomBelow, randomValue, type Traffic } from "./traffic.ts";

const { DeleteRangeRequest, LeaseGrantRequest, LeaseRevokeRequest, PutRequest, RangeRequest } = etcdserverpb;
const { DeleteRange, Put, Range } = services["etcdserverpb.KV"];
const { LeaseGrant, LeaseRevoke } = services["etcdserverpb.Lease"];

const sessionTtlSeconds = 10n;

function entryKey(entry: number): Buffer {
  return Buffer.from(`/services/entries/${entry % 100}/${entry}`);
}

function put(call: Call, { key, lease = 0n }: { readonly key: Buffer; readonly lease?: bigint }): Promise<unknown> {
  return call(Put, PutRequest.create({ key, lease, value: randomValue(50, 250) }));
}

/** Grants a lease and attaches a key. Every second lease is revoked, and the others expire. */
async function runSession(call: Call, n: number): Promise<void> {
  const { id } = await call(LeaseGrant, LeaseGrantRequest.create({ ttl: sessionTtlSeconds }));
  await put(call, { key: Buffer.from(`/services/sessions/${n}`), lease: id });
  if (n % 2 === 0) await call(LeaseRevoke, LeaseRevokeRequest.create({ id }));
}

export function smallValuesTraffic(keys: number): Traffic {
  const order = keyOrder(keys);
  const anyKey = (): { readonly key: Buffer } => ({ key: entryKey(randomBelow(keys)) });
  return {
    keys,
    create: (call, n) => put(call, { key: entryKey(order[n]!) }),
    prefix: "/services/",
    watchers: 1,
    flows: [
      { kind: "write", perSecond: 800, run: (call) => put(call, anyKey()) },
      { kind: "write", perSecond: 200, run: (call) => call(DeleteRange, DeleteRangeRequest.create(anyKey())) },
      { kind: "write", perSecond: 100, run: runSession },
      { kind: "read", perSecond: 400, run: (call) => call(Range, RangeRequest.create(anyKey())) },
    ],
  };
}
