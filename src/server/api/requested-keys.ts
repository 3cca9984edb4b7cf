// The key ranges in a request, for the audit log.
import type { KeyRange } from "../../store/auth/index.ts";
import { type MethodDescriptor, services } from "../../wire/protobuf/index.ts";
import type { BoundedTxn } from "./txn-request.ts";

const KV = services["etcdserverpb.KV"];
const Auth = services["etcdserverpb.Auth"];
const Locks = services["v3lockpb.Lock"];
const Elections = services["v3electionpb.Election"];

interface Ranged {
  readonly key: Buffer;
  readonly rangeEnd: Buffer;
}

function toKeyRange({ key, rangeEnd }: Ranged): KeyRange {
  return { key: key.toString("latin1"), end: rangeEnd.toString("latin1") };
}

function single(key: Buffer): KeyRange {
  return { key: key.toString("latin1"), end: "" };
}

/** The keys of a lock or an election are below its name. */
function belowName(name: Buffer): KeyRange {
  const text = name.toString("latin1");
  // "0" is the character after "/".
  return { key: `${text}/`, end: `${text}0` };
}

function* rangesOfTxn(request: BoundedTxn): Iterable<KeyRange> {
  if (request === "too many operations") return;
  yield* request.compare.map(toKeyRange);
  for (const operation of [...request.success, ...request.failure]) {
    const { requestRange, requestPut, requestDeleteRange, requestTxn } = operation;
    if (requestRange !== undefined) yield toKeyRange(requestRange);
    if (requestPut !== undefined) yield single(requestPut.key);
    if (requestDeleteRange !== undefined) yield toKeyRange(requestDeleteRange);
    if (requestTxn !== undefined) yield* rangesOfTxn(requestTxn);
  }
}

type Find<Request, Found> = (request: Request) => Iterable<Found>;

/** Builds a map entry from a method's path to the function that extracts items from its requests. */
export function row<Request, Found>(
  { path }: MethodDescriptor<Request, unknown>,
  find: Find<Request, Found>,
): readonly [string, Find<unknown, Found>] {
  return [path, find as Find<unknown, Found>];
}

const noKey = Buffer.alloc(0);

const ranges: ReadonlyMap<string, Find<unknown, KeyRange>> = new Map([
  row(KV.Range, (request) => [toKeyRange(request)]),
  row(KV.RangeStream, (request) => [toKeyRange(request)]),
  row(KV.Put, ({ key }) => [single(key)]),
  row(KV.DeleteRange, (request) => [toKeyRange(request)]),
  row(KV.Txn, rangesOfTxn),
  row(services["etcdserverpb.Watch"].Watch, ({ createRequest }) =>
    createRequest === undefined ? [] : [toKeyRange(createRequest)],
  ),
  row(Auth.RoleGrantPermission, ({ perm }) => (perm === undefined ? [] : [toKeyRange(perm)])),
  row(Auth.RoleRevokePermission, (request) => [toKeyRange(request)]),
  row(Locks.Lock, ({ name }) => [belowName(name)]),
  row(Locks.Unlock, ({ key }) => [single(key)]),
  row(Elections.Campaign, ({ name }) => [belowName(name)]),
  row(Elections.Leader, ({ name }) => [belowName(name)]),
  row(Elections.Observe, ({ name }) => [belowName(name)]),
  row(Elections.Proclaim, ({ leader }) => [single(leader?.key ?? noKey)]),
  row(Elections.Resign, ({ leader }) => [single(leader?.key ?? noKey)]),
]);

/** The ranges that a request reads, writes or grants, in its order; duplicates are possible. */
export function rangesIn(path: string, request: unknown): Iterable<KeyRange> {
  return ranges.get(path)?.(request) ?? [];
}
