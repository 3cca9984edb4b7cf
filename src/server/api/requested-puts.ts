// The key-values that a request may write, for limits on prefixes.
import { type etcdserverpb, services } from "../../wire/protobuf/index.ts";
import { candidateKey } from "./candidates.ts";
import { row } from "./requested-keys.ts";
import type { BoundedTxn } from "./txn-request.ts";

const KV = services["etcdserverpb.KV"];
const Elections = services["v3electionpb.Election"];
const noKey = Buffer.alloc(0);

/** A key-value that a request may write. */
interface RequestedPut {
  readonly key: string;
  /** Size of key and value. */
  readonly bytes: number;
}

function describePut(key: Buffer, value: Buffer): RequestedPut {
  return { key: key.toString("latin1"), bytes: key.length + value.length };
}

/** A negative stand-in for the ID of a lease that the server has yet to create. Generated IDs are positive. */
let placeholderLease = 0n;

/**
 * The key that a lock or campaign creates. Without a lease the server creates one, so each such request has a new key.
 */
function candidate(name: Buffer, lease: bigint, value: Buffer): RequestedPut {
  return describePut(candidateKey(name, lease === 0n ? --placeholderLease : lease), value);
}

/** A put that keeps the old value adds nothing. */
function putsOfPut({ key, value, ignoreValue }: etcdserverpb.PutRequest): readonly RequestedPut[] {
  return ignoreValue ? [] : [describePut(key, value)];
}

/** Includes both branches, as it is not yet known which one runs. */
function* putsOfTxn(request: BoundedTxn): Iterable<RequestedPut> {
  if (request === "too many operations") return;
  for (const { requestPut, requestTxn } of [...request.success, ...request.failure]) {
    if (requestPut !== undefined) yield* putsOfPut(requestPut);
    if (requestTxn !== undefined) yield* putsOfTxn(requestTxn);
  }
}

const puts: ReadonlyMap<string, (request: unknown) => Iterable<RequestedPut>> = new Map([
  row(KV.Put, putsOfPut),
  row(KV.Txn, putsOfTxn),
  row(services["v3lockpb.Lock"].Lock, ({ name, lease }) => [candidate(name, lease, noKey)]),
  row(Elections.Campaign, ({ name, lease, value }) => [candidate(name, lease, value)]),
  row(Elections.Proclaim, ({ leader, value }) => [describePut(leader?.key ?? noKey, value)]),
]);

/** The key-values that a request may write. */
export function putsIn(path: string, request: unknown): Iterable<RequestedPut> {
  return puts.get(path)?.(request) ?? [];
}
