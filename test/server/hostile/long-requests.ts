// Requests that are expensive for a server, on a key space of many keys.
import { authpb, etcdserverpb, services } from "../../../src/wire/protobuf/index.ts";
import type { GrpcClient, GrpcResult } from "../../support/grpc-client.ts";

const { Compact, DeleteRange, Put, Range, Txn } = services["etcdserverpb.KV"];
const { RoleAdd, RoleDelete, RoleGet, RoleGrantPermission, RoleList, UserAdd, UserGrantRole, UserList } =
  services["etcdserverpb.Auth"];
const { LeaseGrant, LeaseLeases, LeaseRevoke, LeaseTimeToLive } = services["etcdserverpb.Lease"];
const { Hash, HashKV } = services["etcdserverpb.Maintenance"];
const { Watch } = services["etcdserverpb.Watch"];
const { Compare, PutRequest, RangeRequest, RequestOp, WatchCreateRequest, WatchRequest } = etcdserverpb;

const operationsMax = 128;
const batchesAtOnce = 32;
const requestsAtOnce = 500;
const leaseId = 77n;
const largeRole = "user 0";

export interface LongRequest {
  readonly what: string;
  run(client: GrpcClient): Promise<unknown>;
}

function keyOf(n: number): Buffer {
  return Buffer.from(`key/${String(n).padStart(8, "0")}`);
}

/** The keys `from <= n < to`, sent in transactions. */
async function putKeys(
  client: GrpcClient,
  { from, to, lease = 0n }: { from: number; to: number; lease?: bigint },
): Promise<void> {
  let next = from;
  const sender = async (): Promise<void> => {
    while (next < to) {
      const first = next;
      next = Math.min(to, first + operationsMax);
      const success = Array.from({ length: next - first }, (_, n) =>
        RequestOp.create({ requestPut: PutRequest.create({ key: keyOf(first + n), value: Buffer.alloc(64), lease }) }),
      );
      await must(client.call(Txn, Txn.request.create({ success })));
    }
  };
  await Promise.all(Array.from({ length: batchesAtOnce }, sender));
}

/** Requests 0 to `count - 1`, many at a time. */
async function repeat(count: number, send: (n: number) => Promise<unknown>): Promise<void> {
  let next = 0;
  const worker = async (): Promise<void> => {
    while (next < count) await send(next++);
  };
  await Promise.all(Array.from({ length: requestsAtOnce }, worker));
}

async function must(response: Promise<GrpcResult>): Promise<GrpcResult> {
  const got = await response;
  if (!("message" in got)) throw new Error(`rejected with ${got.code}: ${got.details}`);
  return got;
}

const prefix = Buffer.from("key/");
const prefixEnd = Buffer.from("key0");

function range(fields: Partial<etcdserverpb.RangeRequest>) {
  const request = RangeRequest.create({ key: prefix, rangeEnd: prefixEnd, ...fields });
  return (client: GrpcClient) => must(client.call(Range, request));
}

function rangeOp(fields: Partial<etcdserverpb.RangeRequest>): etcdserverpb.RequestOp {
  return RequestOp.create({ requestRange: RangeRequest.create({ key: prefix, rangeEnd: prefixEnd, ...fields }) });
}

/** A put that many watchers see. */
async function watchOne(client: GrpcClient, watchers: number): Promise<void> {
  const stream = client.stream(Watch);
  const key = Buffer.from("watched");
  const createRequest = WatchCreateRequest.create({ key });
  for (let n = 0; n < watchers; n++) stream.send(WatchRequest.create({ createRequest }));
  for (let n = 0; n < watchers; n++) await stream.next();
  await must(client.call(Put, PutRequest.create({ key })));
  for (let n = 0; n < watchers; n++) await stream.next();
  stream.close();
}

/** Grants keys out of order. Each occurs once, as `of` is not a multiple of the prime 7,919. */
function grantKey(client: GrpcClient, n: number, of: number): Promise<GrpcResult> {
  const perm = authpb.Permission.create({ key: keyOf((n * 7_919) % of) });
  return must(client.call(RoleGrantPermission, RoleGrantPermission.request.create({ name: largeRole, perm })));
}

/** Watchers of all keys from the first revision on; each gets the whole history. */
async function watchAll(client: GrpcClient, watchers: number, events: number): Promise<void> {
  const stream = client.stream(Watch);
  let left = watchers * events;
  for (let n = 0; n < watchers; n++) {
    const createRequest = WatchCreateRequest.create({ key: keyOf(n), rangeEnd: keyOf(n + events), startRevision: 2n });
    stream.send(WatchRequest.create({ createRequest }));
  }
  while (left > 0) {
    const response = await stream.next();
    if (!("message" in response)) throw new Error(response.details);
    left -= ((response.message.events as unknown[]) ?? []).length;
  }
  stream.close();
}

export function longRequests(keys: number): readonly LongRequest[] {
  const half = keys / 2;
  return [
    { what: `${keys} puts in transactions`, run: (client) => putKeys(client, { from: 0, to: keys }) },
    { what: "one put", run: (client) => must(client.call(Put, PutRequest.create({ key: prefix }))) },
    { what: "all keys", run: range({}) },
    { what: "all keys, sorted by key downwards", run: range({ sortOrder: 2 }) },
    { what: "all keys, sorted by version", run: range({ sortOrder: 1, sortTarget: 1 }) },
    { what: "all keys, sorted by value", run: range({ sortOrder: 2, sortTarget: 4 }) },
    { what: "all keys, filtered", run: range({ minModRevision: 5n, maxModRevision: 100n }) },
    { what: "all keys without values", run: range({ keysOnly: true }) },
    { what: "all keys counted", run: range({ countOnly: true }) },
    { what: "all keys counted at an old revision", run: range({ countOnly: true, revision: 100n }) },
    { what: "all keys at an old revision", run: range({ revision: 100n }) },
    { what: "one key of all, sorted by creation", run: range({ sortOrder: 2, sortTarget: 2, limit: 1n }) },
    {
      what: "a transaction of 128 ranges of 1000 keys",
      run: (client) =>
        must(
          client.call(
            Txn,
            Txn.request.create({ success: Array.from({ length: operationsMax }, () => rangeOp({ limit: 1000n })) }),
          ),
        ),
    },
    {
      what: "a transaction of one range of all keys",
      run: (client) => must(client.call(Txn, Txn.request.create({ success: [rangeOp({})] }))),
    },
    {
      what: "a comparison of all keys before a range",
      run: (client) => {
        const compare = [Compare.create({ key: prefix, rangeEnd: prefixEnd, target: 3 })];
        return must(client.call(Txn, Txn.request.create({ compare, success: [rangeOp({})] })));
      },
    },
    { what: "1000 watchers that catch up", run: (client) => watchAll(client, 1000, 100) },
    { what: `${keys / 10} watchers of a key`, run: (client) => watchOne(client, keys / 10) },
    { what: "hash of the key space", run: (client) => must(client.call(HashKV, HashKV.request.create())) },
    { what: "hash of all buckets", run: (client) => must(client.call(Hash, Hash.request.create())) },
    {
      what: `a lease for ${keys / 4} keys`,
      run: async (client) => {
        await must(client.call(LeaseGrant, LeaseGrant.request.create({ id: leaseId, ttl: 1000n })));
        await putKeys(client, { from: half, to: half + keys / 4, lease: leaseId });
      },
    },
    {
      what: "the keys of that lease",
      run: (client) => must(client.call(LeaseTimeToLive, LeaseTimeToLive.request.create({ id: leaseId, keys: true }))),
    },
    {
      what: "revocation of that lease",
      run: (client) => must(client.call(LeaseRevoke, LeaseRevoke.request.create({ id: leaseId }))),
    },
    {
      what: `deletion of ${half} keys`,
      run: (client) =>
        must(client.call(DeleteRange, DeleteRange.request.create({ key: keyOf(0), rangeEnd: keyOf(half) }))),
    },
    {
      what: `${keys / 10} more leases`,
      run: (client) =>
        repeat(keys / 10, (n) =>
          must(client.call(LeaseGrant, LeaseGrant.request.create({ id: BigInt(n + 100), ttl: 1000n }))),
        ),
    },
    { what: "a list of all leases", run: (client) => must(client.call(LeaseLeases, LeaseLeases.request.create())) },
    {
      what: `${keys / 10} users and roles`,
      run: (client) =>
        repeat(keys / 10, async (n) => {
          const options = { noPassword: true, unknown: undefined };
          const name = `user ${n}`;
          await must(client.call(UserAdd, UserAdd.request.create({ name, options })));
          await must(client.call(RoleAdd, RoleAdd.request.create({ name })));
        }),
    },
    {
      what: `a role with ${keys / 10} permissions`,
      run: (client) => repeat(keys / 10, (n) => grantKey(client, n, keys / 10)),
    },
    { what: "one more permission", run: (client) => grantKey(client, 1, keys) },
    {
      what: "its permissions",
      run: (client) => must(client.call(RoleGet, RoleGet.request.create({ role: largeRole }))),
    },
    {
      what: `the same role for ${keys / 10} users`,
      run: (client) =>
        repeat(keys / 10, (n) => {
          const request = UserGrantRole.request.create({ user: `user ${n}`, role: largeRole });
          return must(client.call(UserGrantRole, request));
        }),
    },
    {
      what: "deletion of that role",
      run: (client) => must(client.call(RoleDelete, RoleDelete.request.create({ role: largeRole }))),
    },
    { what: "a list of all users", run: (client) => must(client.call(UserList, UserList.request.create())) },
    { what: "a list of all roles", run: (client) => must(client.call(RoleList, RoleList.request.create())) },
    {
      what: "compaction of everything",
      run: async (client) => {
        const response = await range({ limit: 1n })(client);
        const { header } = (response as { message: { header: { revision: string } } }).message;
        const revision = BigInt(header.revision);
        await must(client.call(Compact, Compact.request.create({ revision, physical: true })));
      },
    },
  ];
}
