import assert from "node:assert/strict";
import { open, readFile, rename, rm, stat, truncate, writeFile } from "node:fs/promises";
import { basename, join } from "node:path";
import { after, before, test } from "node:test";
import { crc32c } from "../../../src/platform/base/index.ts";
import { SeededRandom } from "../../../src/platform/base/testing/seeded-random.ts";
import { testSeed as seed } from "../../../src/platform/base/testing/test-run.ts";
import { raftpb, snappb } from "../../../src/wire/protobuf/index.ts";
import { digestOfLog, type LogRecord, recordsOf, segmentsOf } from "./log-records.ts";
import { copyOf, rejectionOf, restartTwice, type StoppedMember, stoppedMember } from "./stopped-member.ts";

const random = new SeededRandom(seed);
console.log(`# TEST_SEED=${seed}`);

const writes = 40;
/** test/server/repair has the cases with automatic repair. */
const manual = ["--auto-repair=false"];
const snapshotArgs = ["--snapshot-count", "10"];

/** Its store has none of the writes: they are only in the WAL. */
let storeBehind: StoppedMember;
/** Its store has everything. */
let storeAhead: StoppedMember;
/** Its WAL begins at a snapshot. */
let withSnapshots: StoppedMember;

before(async () => {
  [storeBehind, storeAhead, withSnapshots] = await Promise.all([
    stoppedMember({ writes, settled: false }),
    stoppedMember({ writes, settled: true }),
    stoppedMember({ writes, settled: true, args: snapshotArgs }),
  ]);
});

after(() => Promise.all([storeBehind, storeAhead, withSnapshots].map((m) => m?.remove())));

interface DamagedSegment {
  readonly path: string;
  readonly records: readonly LogRecord[];
  readonly lastEntry: LogRecord;
}

/** Truncates the newest segment after its last entry: what follows was not synced, so a power cut may lose it. */
async function withEntryLast(dataDir: string): Promise<DamagedSegment> {
  const path = (await segmentsOf(dataDir)).at(-1)!;
  const records = await recordsOf(path);
  const lastEntry = records.findLast(({ index }) => index !== undefined)!;
  const { size } = await stat(path);
  await truncate(path, lastEntry.end + (-(lastEntry.end - lastEntry.offset) & 7));
  await truncate(path, size);
  return { path, records, lastEntry };
}

async function flipBit(path: string, position: number): Promise<void> {
  const file = await open(path, "r+");
  const byte = Buffer.alloc(1);
  await file.read(byte, 0, 1, position);
  byte[0]! ^= 1 << random.below(8);
  await file.write(byte, 0, 1, position);
  await file.close();
}

function between(from: number, to: number): number {
  return from + random.below(to - from);
}

/** The member has all of `stopped`'s writes, except possibly the last, whose record was damaged. */
function checkFound(found: ReadonlyMap<string, string>, { written }: StoppedMember, last: "kept" | "lost"): void {
  const expected = [...written].slice(0, last === "kept" ? undefined : -1);
  assert.deepEqual([...found].sort(), expected.sort());
}

function checkRepairLogged(log: string, segment: string, offset: number): void {
  const line = log.split("\n").find((candidate) => candidate.includes("repaired the WAL tail"));
  assert.ok(line !== undefined, log);
  const logged = JSON.parse(line) as Record<string, unknown>;
  assert.equal(logged.level, "warn");
  assert.deepEqual({ file: logged.file, offset: logged.offset }, { file: segment, offset });
}

const tailDamages: readonly (readonly [string, (path: string, record: LogRecord) => Promise<void>])[] = [
  ["truncated anywhere in its last record", (path, { offset, end }) => truncate(path, between(offset + 1, end))],
  ["with a flipped bit in its last record", (path, { offset, end }) => flipBit(path, between(offset, end))],
];

for (const [what, damage] of tailDamages) {
  for (const repetition of [1, 2]) {
    test(`a WAL ${what} is cut off without automatic repair: only that write is lost (${repetition})`, async () => {
      const dataDir = copyOf(storeBehind, `tail-${what.slice(0, 3)}-${repetition}`);
      const { path, lastEntry } = await withEntryLast(dataDir);
      await damage(path, lastEntry);
      const { found, log } = await restartTwice(dataDir, manual);
      checkFound(found, storeBehind, "lost");
      checkRepairLogged(log, path, lastEntry.offset);
    });

    test(`a WAL ${what} continues after the store, which has the write (${repetition})`, async () => {
      const dataDir = copyOf(storeAhead, `tail-${what.slice(0, 3)}-${repetition}`);
      const { path, lastEntry } = await withEntryLast(dataDir);
      await damage(path, lastEntry);
      const { found, log } = await restartTwice(dataDir, manual);
      checkFound(found, storeAhead, "kept");
      checkRepairLogged(log, path, lastEntry.offset);
    });
  }
}

test("a WAL that ends before its store is continued, also repeatedly", async () => {
  const dataDir = copyOf(storeAhead, "again");
  for (let cuts = 0; cuts < 2; cuts++) {
    const { path, lastEntry } = await withEntryLast(dataDir);
    await truncate(path, between(lastEntry.offset + 1, lastEntry.end));
    const { found } = await restartTwice(dataDir, ["--backend-batch-interval", "1ms"]);
    assert.equal(found.size, cuts === 0 ? writes : writes + 30);
  }
});

test("a WAL that lost its unsynced end has every acknowledged write", async () => {
  const dataDir = copyOf(storeBehind, "unsynced");
  await withEntryLast(dataDir);
  const { found } = await restartTwice(dataDir);
  checkFound(found, storeBehind, "kept");
});

test("a WAL with a flipped bit before its end is rejected with file and offset, and not changed", async () => {
  const dataDir = copyOf(storeBehind, "middle-flip");
  const path = (await segmentsOf(dataDir)).at(-1)!;
  const records = await recordsOf(path);
  const record = records[between(3, records.length - 2)]!;
  await flipBit(path, between(record.offset, record.end));
  const before = await digestOfLog(dataDir);
  const rejection = await rejectionOf(dataDir, manual);
  assert.ok(rejection.startsWith(`Cannot read ${path} at byte ${record.offset} (`), rejection);
  assert.deepEqual(await digestOfLog(dataDir), before);
});

test("a WAL with missing bytes before its end is rejected with file and offset, and not changed", async () => {
  const dataDir = copyOf(storeBehind, "middle-cut");
  const path = (await segmentsOf(dataDir)).at(-1)!;
  const records = await recordsOf(path);
  const record = records[between(3, records.length - 2)]!;
  const bytes = await readFile(path);
  const from = between(record.offset + 1, record.end);
  await writeFile(path, Buffer.concat([bytes.subarray(0, from), bytes.subarray(record.end)]));
  const before = await digestOfLog(dataDir);
  const rejection = await rejectionOf(dataDir, manual);
  assert.ok(rejection.startsWith(`Cannot read ${path} at byte ${record.offset} (`), rejection);
  assert.deepEqual(await digestOfLog(dataDir), before);
});

test("a WAL whose earlier segment is damaged or missing is rejected", async () => {
  // More than a segment of 64 MB, and less than the 64 MiB after which the second snapshot makes it unnecessary.
  const stopped = await stoppedMember({ writes: 47, valueBytes: 1_400_000, settled: true });
  try {
    const [first, second] = await segmentsOf(stopped.dataDir);
    assert.ok(second !== undefined, "66 MB take two segments");
    const record = (await recordsOf(first!)).at(-1)!;
    await flipBit(first!, between(record.offset, record.end));
    const damaged = await rejectionOf(stopped.dataDir, manual);
    assert.ok(damaged.startsWith(`Cannot read ${first} at byte ${record.offset} (`), damaged);
    await rm(first!);
    const missing = await rejectionOf(stopped.dataDir, manual);
    assert.match(missing, new RegExp(`^Cannot read .*${basename(second)} .*segment-missing`));
  } finally {
    await stopped.remove();
  }
});

test("a lost store is rebuilt from a complete WAL", async () => {
  const dataDir = copyOf(storeAhead, "no-store");
  await rm(join(dataDir, "member", "store"), { recursive: true });
  const { found } = await restartTwice(dataDir);
  checkFound(found, storeAhead, "kept");
});

test("a lost store is rejected when the WAL is damaged before its snapshot", async () => {
  const dataDir = copyOf(withSnapshots, "no-store");
  const store = join(dataDir, "member", "store");
  await rm(store, { recursive: true });
  const [path] = await segmentsOf(dataDir);
  await flipBit(path!, (await readFile(path!)).indexOf("value 0"));
  for (let start = 0; start < 2; start++) {
    assert.match(await rejectionOf(dataDir, snapshotArgs), new RegExp(`the backend at ${store} is at index 0`));
  }
});

test("a lost WAL is rejected when there is a store", async () => {
  const dataDir = copyOf(storeAhead, "no-log");
  const wal = join(dataDir, "member", "wal");
  await rm(wal, { recursive: true });
  for (let start = 0; start < 2; start++) {
    const rejection = await rejectionOf(dataDir);
    assert.match(rejection, new RegExp(`^Cannot start: ${wal} contains no WAL, but the backend`));
  }
});

async function newestSnapshot(dataDir: string): Promise<string> {
  const path = Object.keys(await digestOfLog(dataDir)).findLast((name) => name.endsWith(".snap"));
  assert.ok(path !== undefined, "there are snapshots");
  return path;
}

test("a damaged snapshot file is set aside and an older one used", async () => {
  const dataDir = copyOf(withSnapshots, "bad-snap");
  const path = await newestSnapshot(dataDir);
  await flipBit(path, 20);
  const { found, log } = await restartTwice(dataDir, snapshotArgs);
  checkFound(found, withSnapshots, "kept");
  assert.ok(log.includes(path), log);
});

test("a snapshot file of another cluster is rejected", async () => {
  const dataDir = copyOf(withSnapshots, "foreign-snap");
  const path = await newestSnapshot(dataDir);
  const snapshot = raftpb.Snapshot.decode(snappb.Snapshot.decode(await readFile(path)).data!);
  const confState = raftpb.ConfState.create({ voters: [0x1234n] });
  const metadata = raftpb.SnapshotMetadata.create({ ...snapshot.metadata, confState });
  const data = raftpb.Snapshot.encode(raftpb.Snapshot.create({ ...snapshot, metadata }));
  const crc = crc32c(0, data, 0, data.length);
  await writeFile(path, snappb.Snapshot.encode(snappb.Snapshot.create({ crc, data })));
  const rejection = await rejectionOf(dataDir, [...snapshotArgs, ...manual]);
  assert.ok(rejection.startsWith(`Cannot read ${path} at byte 0 (snapshot-mark-mismatch)`), rejection);
});

test("a snapshot file without a record in the WAL is not used", async () => {
  const dataDir = copyOf(withSnapshots, "unknown-snap");
  const path = await newestSnapshot(dataDir);
  await rename(path, path.replace(/[0-9a-f]{16}\.snap$/, "00000000000fffff.snap"));
  const { found } = await restartTwice(dataDir, snapshotArgs);
  checkFound(found, withSnapshots, "kept");
});
