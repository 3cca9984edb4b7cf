// Ways of using the API. Each checks its result, and returns the size of that result in keys or events.
import assert from "node:assert/strict";
import { etcdserverpb, services } from "../../src/wire/protobuf/index.ts";
import { directories, formatDirectory, formatKey, type Session, toRange, value } from "./session.ts";

const { SortOrder, SortTarget } = etcdserverpb;
const KV = services["etcdserverpb.KV"];
const Lease = services["etcdserverpb.Lease"];
const { HashKV } = services["etcdserverpb.Maintenance"];

export const sharedPrefix = "bench/k/";
const all = toRange(sharedPrefix);
const descending = { sortOrder: SortOrder.DESCEND };
const startRevision = 2n;

/** Returns undefined if the subject has nothing comparable. */
export type Pattern = (session: Session) => Promise<number | undefined>;

export async function repeat(times: number, work: (n: number) => Promise<number>): Promise<number> {
  let size = 0;
  for (let n = 0; n < times; n++) size += await work(n);
  return size;
}

/** Like `repeat`, with 50 at a time. */
export async function repeatInLanes(times: number, work: (n: number) => Promise<unknown>): Promise<number> {
  let next = 0;
  const runLane = async (): Promise<void> => {
    while (next < times) await work(next++);
  };
  await Promise.all(Array.from({ length: 50 }, runLane));
  return times;
}

/** Repeats a request for the shared keys, and more often if it has a limit. */
function read(fields: Partial<etcdserverpb.RangeRequest>, options?: { writes: boolean }): Pattern {
  return (session) =>
    repeat(fields.limit === undefined ? 2 : 5, async () => {
      const count = await session.read({ ...all, ...fields }, options);
      assert.equal(count, Number(fields.limit ?? session.keys));
      return count;
    });
}

function readPages(sortOrder: etcdserverpb.RangeRequest["sortOrder"]): Pattern {
  return async (session) => {
    const request = { ...all, sortOrder, limit: 500n, revision: BigInt(session.keys + 1) };
    for (let count = 0; ;) {
      const { kvs, more } = await session.call(KV.Range, request);
      count += kvs.length;
      assert.equal(more, count < session.keys);
      if (!more) return count;
      if (sortOrder === SortOrder.DESCEND) request.rangeEnd = kvs.at(-1)!.key;
      else request.key = Buffer.from(`${kvs.at(-1)!.key}\0`);
    }
  };
}

function resume(count: number, describe: (n: number) => Partial<etcdserverpb.WatchCreateRequest>) {
  return Array.from({ length: count }, (_, n) => ({ startRevision, ...describe(n) }));
}

/** Those that add keys come last. */
export const patterns: Readonly<Record<string, Pattern>> = {
  get: (session) => repeat(500, (n) => session.read({ key: formatKey(sharedPrefix, n) })),
  count: (session) =>
    repeat(20, async () => {
      assert.equal((await session.call(KV.Range, { ...all, countOnly: true })).count, session.keys);
      return 1;
    }),
  list: read({}),
  "list keys only": read({ keysOnly: true }),
  "list descending": read(descending),
  "list by modification": read({ ...descending, sortTarget: SortTarget.MOD }),
  "first key": read({ limit: 1n, sortOrder: SortOrder.ASCEND }),
  "last key": read({ ...descending, limit: 1n }),
  "last key in a transaction": read({ ...descending, limit: 1n }, { writes: true }),
  "first created": read({ limit: 1n, sortOrder: SortOrder.ASCEND, sortTarget: SortTarget.CREATE }),
  "changed since": (session) => read({ limit: 10n, minModRevision: BigInt(session.keys - 8) })(session),
  pages: readPages(SortOrder.NONE),
  "pages descending": readPages(SortOrder.DESCEND),
  async hash(session) {
    assert.ok((await session.call(HashKV, {})).header!.revision > session.keys);
    return session.keys;
  },
  "resume 500 keys": (session) =>
    session.watch(
      resume(500, (n) => ({ key: formatKey(sharedPrefix, session.keys - 1 - n) })),
      500,
    ),
  "resume 20 keys one by one": (session) =>
    repeat(20, (n) => session.watch([{ key: formatKey(sharedPrefix, session.keys - 1 - n), startRevision }], 1)),
  "resume 500 prefixes": (session) =>
    session.watch(
      resume(directories, (n) => toRange(formatDirectory(sharedPrefix, n))),
      session.keys,
    ),
  "resume 5 wide ranges with prev_kv": (session) =>
    session.watch(
      resume(5, (n) => ({ ...toRange(`${sharedPrefix}${n}`), prevKv: true })),
      session.keys,
    ),
  "put one key": (session) =>
    repeat(200, async (n) => {
      const { prevKv } = await session.call(KV.Put, { key: Buffer.from("bench/one"), value, prevKv: true });
      assert.equal(prevKv?.version ?? 0, n);
      return 1;
    }),
  async "fill and delete a prefix"(session) {
    const count = await session.fill("bench/deleted/");
    const { prevKvs } = await session.call(KV.DeleteRange, { ...toRange("bench/deleted/"), prevKv: true });
    assert.equal(prevKvs.length, count);
    return count;
  },
  async "pages of deleted keys"(session) {
    const count = await session.fill("bench/paged/");
    const { header } = await session.call(KV.DeleteRange, toRange("bench/paged/"));
    session.endSetup();
    const request = { ...toRange("bench/paged/"), limit: 500n, revision: BigInt(header!.revision - 1) };
    for (let read = 0; read < count; read += 500) {
      const { kvs, count: left } = await session.call(KV.Range, request);
      assert.equal(left, count - read);
      request.key = Buffer.from(`${kvs.at(-1)!.key}\0`);
    }
    return count;
  },
  async "fill and revoke a lease"(session) {
    const { id } = await session.call(Lease.LeaseGrant, { ttl: 600n });
    const count = await session.fill("bench/leased/", id);
    await session.call(Lease.LeaseRevoke, { id });
    assert.equal(await session.read(toRange("bench/leased/")), 0);
    return count;
  },
};
