import assert from "node:assert/strict";
import { test } from "node:test";
import type { Disk } from "../../../platform/base/index.ts";
import { MemoryDisk } from "../../../platform/base/testing/memory-disk.ts";
import { SeededRandom } from "../../../platform/base/testing/seeded-random.ts";
import { byTier, testSeed } from "../../../platform/base/testing/test-run.ts";
import { Metrics } from "../../../platform/host/index.ts";
import { EntryType, emptyConfState } from "../../../raft/index.ts";
import { silentLogger } from "../../../store/apply/testing/key-space.ts";
import { createMemoryBackend } from "../../../store/backend/testing/memory-backend.ts";
import { openSimulatedBackend } from "../../../store/backend/testing/simulated-backend.ts";
import { openStore } from "../../../store/mvcc/index.ts";
import { EagerClock } from "../../../store/mvcc/testing/eager-clock.ts";
import { compactAll, readKeys } from "../../../store/mvcc/testing/stored-keys.ts";
import { createWal, readLogRemains } from "../../../store/wal/index.ts";
import { etcdserverpb as pb } from "../../../wire/protobuf/index.ts";
import { replayEntries } from "../state-machine/replay.ts";
import { salvage } from "./salvage.ts";

type Request = Partial<pb.InternalRaftRequest>;
const dirs = { store: "/store", wal: "/wal" };
const deps = {
  clock: new EagerClock(),
  logger: silentLogger,
  hashPassword: async () => "",
  identity: { memberId: 1n, clusterId: 1n },
  metrics: new Metrics().etcd,
};

function put(key: string, value: string, fields: Partial<pb.PutRequest> = {}): pb.PutRequest {
  return pb.PutRequest.create({ key: Buffer.from(key), value: Buffer.from(value), ...fields });
}

function putIf([key, value]: readonly [string, string], requestPut: pb.PutRequest, otherwise?: pb.PutRequest): Request {
  const failure = otherwise === undefined ? [] : [pb.RequestOp.create({ requestPut: otherwise })];
  const compare = pb.Compare.create({
    key: Buffer.from(key),
    target: pb.CompareTarget.VALUE,
    value: Buffer.from(value),
  });
  return { txn: pb.TxnRequest.create({ compare: [compare], success: [pb.RequestOp.create({ requestPut })], failure }) };
}

/** The WAL has all requests, and the backend the first `applied`. */
async function writeMember(
  requests: readonly Request[],
  { applied = requests.length, isRestored = true, isReceived = false } = {},
) {
  const disk = new MemoryDisk();
  const header = pb.RequestHeader.create({ id: 1n, username: "root", authRevision: 1_000 });
  const entries = [
    Buffer.alloc(0),
    ...requests.map((request) => pb.InternalRaftRequest.encode(pb.InternalRaftRequest.create({ header, ...request }))),
  ].map((data, at) => ({ index: at + 1, term: at === 0 ? 1 : 2, type: EntryType.normal, data }));
  const wal = await createWal(disk, { ...deps, dir: dirs.wal, metadata: Buffer.of(8, 1), segmentBytes: 1 << 16 });
  await wal.append({ entries: entries.slice(0, 1), hardState: { term: 1, vote: isRestored ? 1n : 0n, commit: 1 } });
  if (isRestored) await wal.saveSnapshot({ index: 1, term: 1, confState: emptyConfState });
  const lastAt = Math.max(1, entries.length - 15);
  for (let at = 1; at < lastAt; at += 5)
    await wal.append({
      entries: entries.slice(at, Math.min(at + 5, lastAt)),
      hardState: { term: 2, vote: 1n, commit: at },
    });
  // A full last segment looks as if the next one were missing.
  wal.cut();
  await wal.append({ entries: entries.slice(lastAt), hardState: { term: 2, vote: 1n, commit: lastAt } });
  await wal.close();
  let backend = await openSimulatedBackend({ disk, dir: dirs.store, writeBufferBytes: 4096, segmentBytes: 30_000 });
  if (isReceived) {
    const successor = await backend.successor();
    await successor.takeOver();
    backend = successor.backend;
  }
  for (let at = 0; at <= applied; at += 10) {
    await replayEntries({ backend, entries: entries.slice(at, Math.min(at + 10, applied + 1)) }, deps);
    if (at % 70 !== 60) continue;
    const store = await openStore({ ...deps, backend });
    await compactAll(store);
    await backend.withoutGarbageCollection(() => store.close());
  }
  await backend.commit({ sync: true });
  await backend.close();
  return disk;
}

async function run(disk: Disk) {
  const into = await createMemoryBackend();
  const report = await salvage({ ...deps, disk, dirs, into });
  return { ...report, into, values: await readKeys(await openStore({ ...deps, backend: into })) };
}

function drawRequests(random: SeededRandom, hasAuth: boolean) {
  const model = new Map<string, string>();
  const leased = new Set<string>();
  /** The index of the entry that has last changed each key, and whether its effect depends on no other data. */
  const lastWrites = new Map<string, { readonly index: number; readonly isPlain: boolean }>();
  const note = (key: string, isPlain: boolean): void =>
    void lastWrites.set(key, { index: requests.length + 1, isPlain });
  const grant = { leaseGrant: pb.LeaseGrantRequest.create({ id: 7n, ttl: 60n }) };
  const requests: Request[] = [grant];
  if (hasAuth)
    requests.push(
      { authUserAdd: pb.AuthUserAddRequest.create({ name: "root", hashedPassword: "eA==" }) },
      { authUserGrantRole: pb.AuthUserGrantRoleRequest.create({ user: "root", role: "root" }) },
      { authEnable: pb.AuthEnableRequest.create() },
    );
  const drawKey = (): string => `k${10 + random.below(40)}`;
  for (let n = 0; n < 200; n++) {
    const [key, other, value, kind] = [drawKey(), drawKey(), `${n}`.padEnd(random.below(2_000), "v"), random.below(20)];
    if (kind === 0) {
      requests.push({ leaseRevoke: pb.LeaseRevokeRequest.create({ id: 7n }) }, grant);
      for (const name of leased) if (model.delete(name)) note(name, false);
    } else if (kind < 4) {
      requests.push({
        deleteRange: pb.DeleteRangeRequest.create({
          key: Buffer.from(key),
          rangeEnd: Buffer.from(kind === 1 ? `${key}z` : ""),
        }),
      });
      model.delete(key);
      note(key, true);
    } else if (kind === 4) {
      requests.push({ put: put(key, "", { ignoreValue: true, ignoreLease: true }) });
    } else if (kind < 7) {
      requests.push({ v2: pb.Request.create({ method: "PUT", path: `/1/${key}/${other}`, val: "v" }) });
    } else {
      const request = put(key, value, { lease: kind % 4 === 0 ? 7n : 0n });
      requests.push(
        kind < 10 && model.has(other) ? putIf([other, model.get(other)!], request, put("never", "")) : { put: request },
      );
      model.set(key, value);
      note(key, requests.at(-1)!.put?.lease === 0n);
      leased[request.lease === 0n ? "delete" : "add"](key);
    }
  }
  return { requests, values: Object.fromEntries(model), lastWrites };
}

function startsFrame(bytes: Buffer, offset: number): boolean {
  return bytes.length > offset + 8 && bytes.readUIntLE(offset + 3, 4) === 0 && bytes[offset + 8] === 8;
}

/** Damages files, and returns a view of the disk that has bad sectors. */
async function damage(disk: MemoryDisk, random: SeededRandom): Promise<Disk> {
  const bad = new Map<string, number>();
  for (let left = 1 + random.below(3); left > 0; left--) {
    const files = [...disk.walk(dirs.store), ...disk.walk(dirs.wal)];
    const [path, file] = files[random.below(files.length)]!;
    const bytes = await disk.readFile(path);
    const size = bytes.findLastIndex((byte) => byte !== 0) + 1;
    const way = size === 0 ? 0 : random.below(10);
    // The heads and the directory are at the end.
    const at = size - 1 - random.below(Math.max(1, random.below(2) === 0 ? size : Math.min(size, 1_500)));
    if (way === 0) await disk.remove(path);
    else if (way === 1) bad.set(path, at);
    else if (way >= 8) await (await disk.open(path, "existing")).truncate(at);
    else if (way >= 6) {
      const page = at - (at % 4_096);
      // Zeros from the start of a record, with nothing after them, are exactly what a shorter WAL has.
      if (path.endsWith(".wal") && startsFrame(bytes, page)) continue;
      file.damage(Buffer.alloc(Math.min(4_096, bytes.length - page)), page);
    } else
      file.damage(
        way < 4 ? Buffer.of(bytes[at]! ^ (1 << random.below(8))) : random.bytes(Math.min(512, size - at)),
        at,
      );
  }
  const fail = () => Promise.reject(Object.assign(new Error("EIO"), { code: "EIO", errno: -5 }));
  // It lacks the methods that change files.
  const view: Partial<Disk> = {
    exists: (path) => disk.exists(path),
    sizeOf: (path) => disk.sizeOf(path),
    readDirectory: (path) => disk.readDirectory(path),
    readFile: (path) => disk.readFile(path).then((bytes) => (bad.has(path) ? fail() : bytes)),
    async open(path) {
      const [file, at = -1] = [await disk.open(path, "existing"), bad.get(path)];
      const read = (into: Buffer, from: number) =>
        from <= at && at < from + into.length ? fail() : file.read(into, from);
      return { ...file, read, write: () => assert.fail(), truncate: () => assert.fail() };
    },
  };
  return view as Disk;
}

/** Zeroes the WAL from the middle of the record that has this text, as a power failure does. */
async function tearWal(disk: MemoryDisk, text: string): Promise<void> {
  const [path, file] = [...disk.walk(dirs.wal)].findLast(([name]) => name.endsWith(".wal"))!;
  const bytes = await disk.readFile(path);
  const sector = (bytes.indexOf(text) + 1_024) & ~511;
  file.damage(Buffer.alloc(bytes.length - sector), sector);
}

async function haveSameSegments(original: MemoryDisk, damaged: Disk): Promise<boolean> {
  for (const [path] of original.walk(dirs.store)) {
    const bytes = path.endsWith(".seg") ? await damaged.readFile(path).catch(() => Buffer.alloc(0)) : undefined;
    if (bytes?.equals(await original.readFile(path)) === false) return false;
  }
  return true;
}

const torn: Request = { put: put("torn", "TORN".repeat(500)) };

async function removeFiles(disk: MemoryDisk, pattern: RegExp): Promise<void> {
  for (const [path] of [...disk.walk(dirs.store), ...disk.walk(dirs.wal)])
    if (pattern.test(path)) await disk.remove(path);
}

test("after any damage, all that is provable is kept, other keys are right or listed, and authentication is never silently disabled", async () => {
  const counts = { right: 0, listed: 0, provable: 0 };
  for (let seed = testSeed; seed < testSeed + byTier({ gate: 6, full: 25, explore: 100 }); seed++) {
    const random = new SeededRandom(seed);
    const hasAuth = seed % 2 === 0;
    const { requests, values, lastWrites } = drawRequests(random, hasAuth);
    const applied = requests.length - random.below(30);
    const options = { applied, isRestored: seed % 5 > 0, isReceived: seed % 3 === 0 };
    const [disk, tornDisk] = [await writeMember(requests, options), await writeMember([...requests, torn], options)];
    await tearWal(tornDisk, "TORN");
    const intact = await run(disk);
    assert.deepEqual([intact.values, intact.lostKeys, intact.uncertainKeys, intact.warnings], [values, [], [], []]);
    for (let round = 0; round < 30; round++) {
      const crash = (): MemoryDisk => (round % 3 === 0 ? tornDisk : disk).crashed({ unsynced: "lost" });
      const damaged = await damage(crash(), random);
      const found = await run(damaged);
      const context = `seed ${seed}, round ${round}`;
      assert.notEqual(found.auth, hasAuth ? "disabled" : "enabled", context);
      const { entries } = await readLogRemains(damaged, { ...deps, dir: dirs.wal });
      const readable = new Set(entries.map(({ index }) => index));
      const areSegmentsIntact = await haveSameSegments(crash(), damaged);
      for (const [key, { index, isPlain }] of lastWrites) {
        // The first request has index 2. The segments cannot prove a delete, as a compaction drops its tombstone.
        const isProvable = index > applied + 1 ? readable.has(index) : areSegmentsIntact && key in values;
        if (!isPlain || !isProvable) continue;
        assert.ok(found.values[key] === values[key], `${context}: the write of ${key} at index ${index} is discarded`);
        counts.provable++;
      }
      for (const key of Object.keys({ ...values, ...found.values })) {
        assert.doesNotMatch(found.values[key] ?? "", /salvage/, context);
        // Nothing shows a flipped bit in a key that no checksum covers. A transaction may compare a lost value.
        const { reason } = found.uncertainKeys.find((one) => one.key === key) ?? {};
        const isExcused =
          key === "never" ? !areSegmentsIntact || readable.size <= requests.length : reason === "unverified";
        assert.ok(/^k[1-4]\d$/.test(key) || isExcused, `${context}: ${key} is invented`);
        const isListed =
          key in found.values
            ? found.uncertainKeys.some((one) => one.key === key)
            : found.lostKeys.includes(key) || found.lostRevisions.length > 0;
        assert.ok(isListed || found.values[key] === values[key], `${context}: ${key}`);
        counts[isListed ? "listed" : "right"]++;
      }
    }
  }
  assert.ok(
    Object.values(counts).every((count) => count > 500),
    JSON.stringify(counts),
  );
});

test("a lost value is named with the transaction that compares it, unless the WAL is complete", async () => {
  const large = "x".repeat(20_000);
  const alarm = pb.AlarmRequest.create({ action: 1, memberId: 1n, alarm: pb.AlarmType.CORRUPT });
  const requests = [
    { put: put("a", "old") },
    { put: put("a", large) },
    { put: put("b", "old") },
    { put: put("c", "new") },
    putIf(["a", large], put("b", "new")),
    { alarm },
  ];
  for (const isRestored of [true, false]) {
    const disk = await writeMember(requests, { applied: 3, isRestored });
    new Map(disk.walk(dirs.store)).get("/store/000001.seg")!.damage(Buffer.alloc(512), 5_000);
    const { values, lostKeys, uncertainKeys, lostRevisions, into } = await run(disk);
    const expected = isRestored
      ? [{ b: "old", c: "new" }, ["a"], [{ key: "b", reason: "replayed" }]]
      : [{ a: large, b: "new", c: "new" }, [], []];
    assert.deepEqual([values, lostKeys, uncertainKeys], expected);
    assert.deepEqual([lostRevisions, (await Array.fromAsync(into.entries("alarm"))).flat()], [[], []]);
  }
});

test("the segments alone give every key, as uncertain", async () => {
  const { requests, values } = drawRequests(new SeededRandom(testSeed), true);
  const disk = await writeMember(requests);
  for (const [path] of [...disk.walk(dirs.store), ...disk.walk(dirs.wal)])
    if (!path.endsWith(".seg")) await disk.remove(path);
  const found = await run(disk);
  assert.partialDeepStrictEqual(found.values, values);
  assert.deepEqual([found.uncertainKeys.length, found.auth], [found.keys, "lost"]);
});

test("a received database is found without its pointer and without the WAL", async () => {
  const disk = await writeMember([{ put: put("a", "1") }], { isReceived: true });
  for (const [path] of [[`${dirs.store}/IN-USE`], ...disk.walk(dirs.wal)]) await disk.remove(path);
  assert.deepEqual((await run(disk)).values, { a: "1" });
});

test("no entry is applied twice if the segments are ahead of LevelDB", async () => {
  const requests = [{ put: put("a", "1") }, putIf(["a", "1"], put("a", "2"), put("never", "")), { put: put("a", "3") }];
  for (const applied of [1, 2, 3]) {
    const disk = await writeMember(requests, { applied });
    await removeFiles(disk, /\.log$/);
    const { values, revision } = await run(disk);
    assert.deepEqual([values, revision], [{ a: "3" }, 4]);
  }
});

test("the entries after a zeroed page are used, and all keys are listed", async () => {
  const write = (text: string) => Array.from({ length: 40 }, (_, n) => ({ put: put(`k${n}`, text.repeat(100)) }));
  const disk = await writeMember([...write("old"), ...write("new")], { applied: 40 });
  [...disk.walk(dirs.wal)][0]![1].damage(Buffer.alloc(4_096), 16_384);
  const { values, uncertainKeys } = await run(disk);
  assert.deepEqual([values.k39, uncertainKeys.length], ["new".repeat(100), 40]);
});

test("without a backend, a gap may hide that authentication was enabled, unless later writes have no user", async () => {
  for (const username of ["", "app"]) {
    const header = pb.RequestHeader.create({ id: 1n, username });
    const requests = Array.from({ length: 40 }, (_, n) => ({ header, put: put(`k${n}`, "v".repeat(500)) }));
    const disk = await writeMember(requests, { isRestored: false });
    await disk.rename(dirs.store, "/lost");
    [...disk.walk(dirs.wal)][0]![1].damage(Buffer.alloc(4_096), 4_096);
    assert.equal((await run(disk)).auth, username === "" ? "disabled" : "lost");
  }
});

const anonymous = (request: Request): Request => ({ header: pb.RequestHeader.create({ id: 1n }), ...request });

/** Damages LevelDB's log, so that it is unknown which entries the segments have. */
function damageLevelLog(disk: MemoryDisk): void {
  [...disk.walk(dirs.store)].findLast(([path]) => path.endsWith(".log"))![1].damage(Buffer.of(0x55, 0xaa), 40);
}

test("the writes before a torn end are kept and applied once, whatever LevelDB has lost", async () => {
  const requests = [
    { put: put("a", "1") },
    { put: put("gone", "1") },
    putIf(["a", "1"], put("a", "2"), put("never", "")),
    { put: put("b", "1") },
    { deleteRange: pb.DeleteRangeRequest.create({ key: Buffer.from("gone") }) },
    putIf(["a", "2"], put("c", "1"), put("never", "")),
    // These two fit records that earlier entries have written.
    { put: put("b", "1") },
    { leaseRevoke: pb.LeaseRevokeRequest.create({ id: 7n }) },
    { put: put("a", "3") },
  ].map(anonymous);
  for (const isRestored of [false, true]) {
    for (const harm of [damageLevelLog, (disk: MemoryDisk) => removeFiles(disk, /\.log$/)]) {
      for (let applied = 1; applied <= requests.length; applied++) {
        const disk = await writeMember([...requests, torn], { applied, isRestored });
        await tearWal(disk, "TORN");
        await harm(disk);
        const { values, revision, uncertainKeys } = await run(disk);
        const expected = [{ a: "3", b: "1", c: "1" }, 9, 3];
        assert.deepEqual([values, revision, uncertainKeys.length], expected, `${applied} applied, ${isRestored}`);
      }
    }
  }
});

test("a write that damaged segments lack is taken from the WAL, and a transaction's key is listed", async () => {
  const requests = [{ put: put("a", "FIRST") }, putIf(["a", "FIRST"], put("b", "SECOND")), { put: put("c", "3") }];
  const disk = await writeMember(requests);
  await removeFiles(disk, /\.log$/);
  const [path, file] = [...disk.walk(dirs.store)].find(([name]) => name.endsWith(".seg"))!;
  file.damage(Buffer.alloc((await disk.readFile(path)).indexOf("SECOND")), 0);
  const { values, lostKeys } = await run(disk);
  assert.deepEqual([values, lostKeys], [{ a: "FIRST", c: "3" }, ["b"]]);
});

test("an entry before a gap does not replace what the segments have from that gap", async () => {
  const requests = [{ put: put("b", "1") }, { put: put("a", "old") }, torn, { put: put("a", "new") }];
  for (const isRestored of [false, true]) {
    const disk = await writeMember(requests, { isRestored });
    await tearWal(disk, "TORN");
    await removeFiles(disk, /\.log$/);
    assert.deepEqual((await run(disk)).values, { a: "new", b: "1", torn: "TORN".repeat(500) });
  }
});

test("a damaged newest record is not mistaken for a write from the torn end", async () => {
  const requests = [{ put: put("a", "1") }, { put: put("KEY", "VALUE") }, putIf(["a", "1"], put("b", "1")), torn];
  for (const text of ["KEY", "VALUE"]) {
    const disk = await writeMember(requests, { applied: 2 });
    await tearWal(disk, "TORN");
    await removeFiles(disk, /\.log$/);
    const [path, file] = [...disk.walk(dirs.store)].find(([name]) => name.endsWith(".seg"))!;
    file.damage(Buffer.from("?"), (await disk.readFile(path)).indexOf(text));
    assert.partialDeepStrictEqual((await run(disk)).values, { a: "1", KEY: "VALUE", b: "1" }, text);
  }
});

test("only a WAL that may lack entries makes the keys uncertain", async () => {
  const disk = await writeMember([{ put: put("a", "1") }, { put: put("b", "1") }, torn], { applied: 1 });
  const intact = await run(disk);
  assert.deepEqual([intact.keys, intact.uncertainKeys, intact.lostRevisions, intact.warnings], [3, [], [], []]);
  await tearWal(disk, "TORN");
  const { values, uncertainKeys, lostRevisions } = await run(disk);
  assert.deepEqual([values, uncertainKeys.length, lostRevisions.length], [{ a: "1", b: "1" }, 2, 1]);
});

test("a gap at the end may hide that authentication was enabled, unless the backend ends before it", async () => {
  const requests = [{ put: put("a", "1") }, { put: put("b", "1") }, torn].map(anonymous);
  for (const [applied, auth] of ["lost", "disabled", "lost", "lost"].entries()) {
    const disk = await writeMember(requests, { applied, isRestored: false });
    await tearWal(disk, "TORN");
    damageLevelLog(disk);
    assert.equal((await run(disk)).auth, auth, `${applied} applied`);
  }
});

test("a key that a transaction creates is kept, and is listed only if its replay depends on lost data", async () => {
  const large = "x".repeat(20_000);
  const requests = [
    { put: put("a", large) },
    { put: put("b", "1") },
    putIf(["b", "1"], put("exact", "1")),
    putIf(["a", large], put("b", "2")),
    putIf(["exact", "1"], put("doubtful", "1")),
  ];
  const disk = await writeMember(requests, { applied: 1 });
  new Map(disk.walk(dirs.store)).get("/store/000001.seg")!.damage(Buffer.alloc(512), 5_000);
  const { values, lostKeys, uncertainKeys } = await run(disk);
  assert.deepEqual(
    [values, lostKeys, uncertainKeys.map(({ key }) => key)],
    [{ b: "1", exact: "1", doubtful: "1" }, ["a"], ["b", "doubtful"]],
  );
});
