// Well-formed messages with invalid requests.
import { etcdserverpb, services } from "../../../src/wire/protobuf/index.ts";
import { type RequestCase, requestCase } from "./request-case.ts";

const { DeleteRange, Put, Range, Txn, Compact } = services["etcdserverpb.KV"];
const { LeaseGrant, LeaseRevoke, LeaseTimeToLive } = services["etcdserverpb.Lease"];
const { Alarm, HashKV, MoveLeader } = services["etcdserverpb.Maintenance"];
const { MemberAdd, MemberPromote, MemberRemove, MemberUpdate } = services["etcdserverpb.Cluster"];
const { Compare, DeleteRangeRequest, PutRequest, RangeRequest, RequestOp, TxnRequest } = etcdserverpb;

/** The servers' data before the first request; see `prepare` in the test. */
export const prepared = { compacted: 4, revision: 8, lease: 7n } as const;

const none = Buffer.alloc(0);
const key = Buffer.from("a");
const int64Max = 2n ** 63n - 1n;
const int64Min = -(2n ** 63n);

const putOp = (name: Buffer | string, fields: Partial<etcdserverpb.PutRequest> = {}) =>
  RequestOp.create({ requestPut: PutRequest.create({ key: Buffer.from(name), ...fields }) });
const rangeOp = (fields: Partial<etcdserverpb.RangeRequest>) =>
  RequestOp.create({ requestRange: RangeRequest.create(fields) });
const deleteOp = (name: string, end = "") =>
  RequestOp.create({
    requestDeleteRange: DeleteRangeRequest.create({ key: Buffer.from(name), rangeEnd: Buffer.from(end) }),
  });
const txnOp = (fields: Partial<etcdserverpb.TxnRequest>) => RequestOp.create({ requestTxn: TxnRequest.create(fields) });
/** A number that the enum does not define. */
const unnamed = 99 as 0;

const emptyKeys: readonly RequestCase[] = [
  requestCase("range without key", Range, {}),
  requestCase("range with an end and no key", Range, { rangeEnd: Buffer.from("z") }),
  requestCase("put without key", Put, { value: key }),
  requestCase("delete without key", DeleteRange, { rangeEnd: Buffer.from("\0") }),
  requestCase("compare without key", Txn, { compare: [Compare.create()] }),
  requestCase("range without key in a transaction", Txn, { success: [rangeOp({})] }),
  requestCase("put without key in the other branch", Txn, { failure: [putOp(none)] }),
  requestCase("delete without key in a nested transaction", Txn, { success: [txnOp({ failure: [deleteOp("")] })] }),
  requestCase("an empty transaction", Txn, {}),
];

const ignoreFlags: readonly RequestCase[] = [
  requestCase("ignore_value with a value", Put, { key, value: key, ignoreValue: true }),
  requestCase("ignore_lease with a lease", Put, { key, lease: prepared.lease, ignoreLease: true }),
  requestCase("ignore_value of a key that is not there", Put, { key: Buffer.from("absent"), ignoreValue: true }),
  requestCase("ignore_lease of a key that is not there", Put, { key: Buffer.from("absent"), ignoreLease: true }),
  requestCase("both flags with both fields", Put, { key, value: key, lease: 5n, ignoreValue: true, ignoreLease: true }),
  requestCase("ignore_value of a key that the transaction itself would make", Txn, {
    success: [putOp("fresh"), txnOp({ success: [putOp("fresh2", { ignoreValue: true })] })],
  }),
];

const numbers = [-1n, int64Min, int64Max, BigInt(Number.MAX_SAFE_INTEGER) + 1n];

const limits: readonly RequestCase[] = numbers.map((limit) =>
  requestCase(`limit ${limit}`, Range, { key, rangeEnd: Buffer.from("z"), limit }),
);

const revisions: readonly RequestCase[] = [
  ...[...numbers, BigInt(prepared.compacted - 1), BigInt(prepared.compacted), 1n, 100_000n].map((revision) =>
    requestCase(`range at revision ${revision}`, Range, { key, revision }),
  ),
  ...[...numbers, 0n, 1n, BigInt(prepared.compacted), 100_000n].map((revision) =>
    requestCase(`compaction at revision ${revision}`, Compact, { revision }),
  ),
  ...[...numbers, BigInt(prepared.compacted - 1), 100_000n].map((revision) =>
    requestCase(`hash at revision ${revision}`, HashKV, { revision }),
  ),
  ...[...numbers, 1n, 100_000n].map((revision) =>
    requestCase(`range at revision ${revision} beside a put`, Txn, {
      success: [putOp("not written"), rangeOp({ key, revision })],
    }),
  ),
  ...[...numbers, 1n, 100_000n].map((revision) =>
    requestCase(`range at revision ${revision} in a transaction that only reads`, Txn, {
      success: [rangeOp({ key, revision })],
    }),
  ),
  ...[...numbers, 1n].map((bound) =>
    requestCase(`filters of ${bound}`, Range, {
      key,
      rangeEnd: Buffer.from("z"),
      minModRevision: bound,
      maxModRevision: bound,
      minCreateRevision: bound,
      maxCreateRevision: bound,
    }),
  ),
];

const ranges: readonly RequestCase[] = [
  requestCase("range that ends where it begins", Range, { key, rangeEnd: key }),
  requestCase("range that ends before it begins", Range, { key: Buffer.from("z"), rangeEnd: Buffer.from("a") }),
  requestCase("delete that ends before it begins", DeleteRange, {
    key: Buffer.from("z"),
    rangeEnd: Buffer.from("a"),
    prevKv: true,
  }),
  requestCase("everything, counted and sorted at once", Range, {
    key: Buffer.from("\0"),
    rangeEnd: Buffer.from("\0"),
    countOnly: true,
    keysOnly: true,
    sortOrder: 2,
    sortTarget: 4,
    limit: 1n,
  }),
];

const compares: readonly RequestCase[] = [
  requestCase("compare result without name", Txn, {
    compare: [Compare.create({ key, result: unnamed })],
    success: [rangeOp({ key })],
  }),
  requestCase("compare target without name", Txn, {
    compare: [Compare.create({ key, target: unnamed })],
    success: [rangeOp({ key })],
  }),
  requestCase("compare result and target without name, on a key that is not there", Txn, {
    compare: [Compare.create({ key: Buffer.from("absent"), target: unnamed, result: unnamed })],
    success: [rangeOp({ key })],
  }),
  ...[0, 1, 2, 3, 4].flatMap((target) =>
    [0, 1, 2, 3].map((result) =>
      requestCase(`compare target ${target} result ${result} with the union of another target`, Txn, {
        compare: [
          Compare.create({
            key,
            target: target as 0,
            result: result as 0,
            ...(target === 3 ? { version: 1n } : { value: key }),
          }),
        ],
        success: [rangeOp({ key })],
      }),
    ),
  ),
  requestCase("compare over a range that ends before it begins", Txn, {
    compare: [Compare.create({ key: Buffer.from("z"), rangeEnd: key, version: 1n })],
    success: [rangeOp({ key })],
  }),
];

const transactions: readonly RequestCase[] = [
  requestCase("an empty operation", Txn, { success: [RequestOp.create()] }),
  requestCase("an empty operation, in the branch not taken", Txn, { failure: [RequestOp.create()] }),
  requestCase("129 operations", Txn, { success: Array.from({ length: 129 }, (_, n) => putOp(`too many ${n}`)) }),
  requestCase("129 comparisons", Txn, { compare: Array.from({ length: 129 }, () => Compare.create({ key })) }),
  requestCase("1 + 128 operations on two levels", Txn, {
    success: [txnOp({ success: Array.from({ length: 128 }, (_, n) => putOp(`too many ${n}`)) })],
  }),
  requestCase("nested transactions 30 deep", Txn, {
    success: [
      Array.from({ length: 30 }).reduce<etcdserverpb.RequestOp>(
        (inner) => txnOp({ success: [inner] }),
        rangeOp({ key }),
      ),
    ],
  }),
  requestCase("a key put twice", Txn, { success: [putOp("twice"), putOp("twice")] }),
  requestCase("a key put twice in the branch not taken", Txn, { failure: [putOp("twice"), putOp("twice")] }),
  requestCase("a key put and deleted", Txn, { success: [putOp("twice"), deleteOp("t", "u")] }),
  requestCase("a key put on two levels", Txn, { success: [putOp("twice"), txnOp({ success: [putOp("twice")] })] }),
  requestCase("a put with an unknown lease after a valid one", Txn, {
    success: [putOp("not written"), putOp("nor this", { lease: 4711n })],
  }),
];

const leases: readonly RequestCase[] = [
  ...[0n, -1n, int64Min].map((ttl, n) =>
    requestCase(`lease of ${ttl} seconds`, LeaseGrant, { ttl, id: 1000n + BigInt(n) }),
  ),
  // They would soon expire, on each server at another moment.
  ...[1000n, 1001n, 1002n].map((id) => requestCase(`revocation of lease ${id}`, LeaseRevoke, { id })),
  requestCase("lease of the longest time", LeaseGrant, { ttl: 9_000_000_000n, id: 1010n }),
  ...[9_000_000_001n, int64Max].map((ttl) => requestCase(`lease of ${ttl} seconds`, LeaseGrant, { ttl, id: 1020n })),
  requestCase("lease with a negative ID", LeaseGrant, { ttl: 1000n, id: -1n }),
  requestCase("lease with the smallest ID", LeaseGrant, { ttl: 1000n, id: int64Min }),
  requestCase("lease with the largest ID", LeaseGrant, { ttl: 1000n, id: int64Max }),
  requestCase("lease with an ID in use", LeaseGrant, { ttl: 1000n, id: prepared.lease }),
  requestCase("put with an unknown lease", Put, { key, lease: 4711n }),
  requestCase("put with a negative lease", Put, { key, lease: -5n }),
  ...[0n, 4711n, -5n, int64Min].flatMap((id) => [
    requestCase(`revocation of lease ${id}`, LeaseRevoke, { id }),
    requestCase(`time to live of lease ${id}`, LeaseTimeToLive, { id, keys: true }),
  ]),
];

const others: readonly RequestCase[] = [
  requestCase("alarm of a kind without name", Alarm, { action: 1, alarm: unnamed }),
  requestCase("disarming a kind without name", Alarm, { action: 2, alarm: unnamed }),
  requestCase("disarming what is not armed", Alarm, { action: 2, alarm: 1 }),
  requestCase("moving the leader to nobody", MoveLeader, { targetId: 1n }),
  requestCase("a member without URLs", MemberAdd, {}),
  requestCase("a member with an invalid URL", MemberAdd, { peerUrls: ["\u0000 not a url"] }),
  requestCase("a member whose URL has no port", MemberAdd, { peerUrls: ["http://127.0.0.1"] }),
  requestCase("removal of an unknown member", MemberRemove, { id: 1n }),
  requestCase("update of an unknown member", MemberUpdate, { id: 1n, peerUrls: ["http://127.0.0.1:1"] }),
  requestCase("update of a member to no URL", MemberUpdate, { id: 1n, peerUrls: ["x"] }),
  requestCase("promotion of an unknown member", MemberPromote, { id: 1n }),
];

const binary: readonly RequestCase[] = [1, 2, 127, 128, 255, 4096, 65_537].flatMap((length) =>
  [0x00, 0x01, 0x7f, 0x80, 0xff].flatMap((byte) => {
    const name = Buffer.alloc(length, byte);
    return [
      requestCase(`put of ${length} bytes 0x${byte.toString(16)}`, Put, { key: name, value: name }),
      requestCase(`range from ${length} bytes 0x${byte.toString(16)}`, Range, {
        key: name,
        rangeEnd: Buffer.alloc(1),
        keysOnly: true,
        limit: 3n,
      }),
      requestCase(`delete of ${length} bytes 0x${byte.toString(16)}`, DeleteRange, { key: name, prevKv: true }),
    ];
  }),
);

/** Upstream etcd 3.4.23 ignores some of these and crashes at others; later releases reject them. */
export const unnamedNumbers: readonly RequestCase[] = [
  requestCase("alarm action without name", Alarm, { action: unnamed }),
  requestCase("sort order without name", Range, { key, rangeEnd: Buffer.from("z"), sortOrder: unnamed }),
  requestCase("negative sort order", Range, { key, sortOrder: -1 as 0 }),
  requestCase("sort target without name", Range, { key, rangeEnd: Buffer.from("z"), sortTarget: unnamed }),
  requestCase("negative sort target", Range, { key, sortTarget: -1 as 0 }),
  requestCase("sort target without name in a transaction", Txn, { success: [rangeOp({ key, sortTarget: unnamed })] }),
];

export const badRequests: Readonly<Record<string, readonly RequestCase[]>> = {
  "empty keys": emptyKeys,
  "ignored values and leases": ignoreFlags,
  limits,
  revisions,
  ranges,
  compares,
  transactions,
  leases,
  "members and alarms": others,
  "binary keys": binary,
};
