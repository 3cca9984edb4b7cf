import assert from "node:assert/strict";
import { appendFile, mkdir, mkdtemp, readFile, rm, truncate, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { mvccpb } from "../../wire/protobuf/index.ts";
import { createBackupEntry } from "./backup-directory.ts";
import { backupStem, type ChangeFrame, ChangeWriter, changeFilePath, readFrames } from "./change-file.ts";
import { readBlockBytes } from "./limits.ts";
import { choosePoint, listChangeFiles, type RestoreTarget } from "./recorded.ts";
import { findResumePosition } from "./resume-position.ts";
import { writeClusterState } from "./state-files.ts";

const noon = Date.UTC(2030, 5, 15, 12);
const seconds = (count: number): number => noon + count * 1_000;

function changes(atMs: number, revisions: readonly number[], isLate = false): ChangeFrame {
  const events = revisions.map((modRevision) =>
    mvccpb.Event.create({
      kv: mvccpb.KeyValue.create({ key: Buffer.from("k"), modRevision, value: Buffer.alloc(50) }),
    }),
  );
  return { kind: "changes", atMs, isLate, events };
}

interface Written {
  readonly atSeconds: number;
  readonly after: number;
  readonly clusterId?: bigint;
  readonly frames: readonly ChangeFrame[];
}

/** A directory with a backup at `after` and its recorded changes, for each. */
async function directoryWith(t: TestContext, ...written: readonly Written[]): Promise<string> {
  const directory = await mkdtemp(join(tmpdir(), "changes-"));
  t.after(() => rm(directory, { recursive: true }));
  for (const { atSeconds, after, clusterId = 1n, frames } of written) {
    const backup = createBackupEntry(new Date(seconds(atSeconds)), after);
    await writeFile(join(directory, backup.name), "");
    const name = { backup: backupStem(backup.name), firstRevision: after + 1 };
    const path = changeFilePath(directory, name);
    const writer = await ChangeWriter.create(path, { kind: "begin", clusterId, after });
    await writer.append(frames);
    await writer.close();
  }
  return directory;
}

async function revisionOf(directory: string, wanted: RestoreTarget): Promise<[number, number]> {
  const { backup, revision } = await choosePoint(directory, wanted);
  return [backup.revision, revision];
}

test("a time leads to the last revision written until then", async (t) => {
  const directory = await directoryWith(t, {
    atSeconds: 0,
    after: 10,
    frames: [
      { kind: "quiet", atMs: seconds(1) },
      changes(seconds(2), [11, 12]),
      changes(seconds(4), [13]),
      { kind: "quiet", atMs: seconds(9) },
      changes(seconds(20), [14, 15], true),
    ],
  });
  const at = (time: number) => revisionOf(directory, { kind: "time", atMs: seconds(time) });
  assert.deepEqual(await at(1.5), [10, 10]);
  assert.deepEqual(await at(2), [10, 12]);
  assert.deepEqual(await at(3.999), [10, 12]);
  assert.deepEqual(await at(8), [10, 13]);
  await assert.rejects(at(10), /revisions 14 to 15 were written at an unknown time between .*:09Z and .*:20Z/);
  await assert.rejects(at(21), /changes are recorded until 2030-06-15T12:00:20Z, revision 15/);
  await assert.rejects(at(-1), /is before the oldest backup, of 2030-06-15T12:00:00Z/);
  assert.deepEqual(await revisionOf(directory, { kind: "latest" }), [10, 15]);
});

test("changes after a backup that the recorder has not noticed yet are found, unless it starts a new history", async (t) => {
  const frames = [changes(seconds(2), [11]), changes(seconds(6), [12, 13]), changes(seconds(8), [14])];
  const directory = await directoryWith(t, { atSeconds: 0, after: 10, frames });
  const backup = createBackupEntry(new Date(seconds(1)), 12);
  await writeFile(join(directory, backup.name), "");
  const state = { configured: [], backup: backup.name, isContinuous: true };
  await writeClusterState(directory, { ...state, historySinceMs: 0 });
  assert.deepEqual(await revisionOf(directory, { kind: "latest" }), [12, 14]);
  assert.deepEqual(await revisionOf(directory, { kind: "revision", revision: 13 }), [12, 13]);
  assert.deepEqual(await revisionOf(directory, { kind: "time", atMs: seconds(7) }), [12, 13]);
  // The backup began before the cluster had its revision.
  assert.deepEqual(await revisionOf(directory, { kind: "time", atMs: seconds(3) }), [10, 11]);
  await writeClusterState(directory, { ...state, historySinceMs: backup.takenAtMs });
  assert.deepEqual(await revisionOf(directory, { kind: "latest" }), [12, 12]);
});

test("missing revisions are reported, whatever the reason", async (t) => {
  const directory = await directoryWith(t, {
    atSeconds: 0,
    after: 10,
    frames: [changes(seconds(2), [11]), changes(seconds(4), [14])],
  });
  const gap = /revisions 12 to 13 were not recorded, between 2030-06-15T12:00:02Z and .*:04Z/;
  await assert.rejects(revisionOf(directory, { kind: "revision", revision: 14 }), gap);
  await assert.rejects(revisionOf(directory, { kind: "latest" }), gap);
  assert.deepEqual(await revisionOf(directory, { kind: "revision", revision: 11 }), [10, 11]);
});

test("what an incomplete or damaged file lacks comes from that of the next backup, or is missing", async (t) => {
  const both = [
    { atSeconds: 0, after: 10, frames: [changes(seconds(2), [11]), changes(seconds(4), [12, 13])] },
    { atSeconds: 10, after: 12, frames: [changes(seconds(4), [13]), changes(seconds(12), [14])] },
  ];
  const directory = await directoryWith(t, ...both);
  assert.deepEqual(await revisionOf(directory, { kind: "time", atMs: seconds(3) }), [10, 11]);
  assert.deepEqual(
    await revisionOf(directory, { kind: "time", atMs: seconds(13) }).catch(String),
    "Error: cannot determine the revision at 2030-06-15T12:00:13Z: changes are recorded until 2030-06-15T12:00:12Z, revision 14",
  );
  assert.deepEqual(await revisionOf(directory, { kind: "revision", revision: 14 }), [12, 14]);
  const backup = backupStem(createBackupEntry(new Date(seconds(0)), 10).name);
  const path = changeFilePath(directory, { backup, firstRevision: 11 });
  const bytes = await readFile(path);
  bytes[bytes.length - 1]! ^= 1;
  await writeFile(path, bytes);
  assert.deepEqual(await revisionOf(directory, { kind: "time", atMs: seconds(5) }), [12, 13]);
  await assert.rejects(
    revisionOf(directory, { kind: "revision", revision: 11 }).then(() =>
      revisionOf(directory, { kind: "time", atMs: seconds(3) }),
    ),
    /revision 12 was not recorded/,
  );
});

test("changes of another cluster do not continue a backup", async (t) => {
  const directory = await directoryWith(
    t,
    { atSeconds: 0, after: 10, frames: [changes(seconds(2), [11])] },
    { atSeconds: 10, after: 11, clusterId: 2n, frames: [changes(seconds(12), [12])] },
  );
  const { point } = await choosePoint(directory, { kind: "revision", revision: 12 });
  assert.match(point.snapshot, /-r11\.db$/);
  await rm(point.snapshot);
  await assert.rejects(
    choosePoint(directory, { kind: "revision", revision: 12 }),
    /changes are recorded up to revision 11/,
  );
});

test("a writer continues after the last complete frame", async (t) => {
  const directory = await directoryWith(t, { atSeconds: 0, after: 10, frames: [changes(seconds(2), [11])] });
  const backup = backupStem(createBackupEntry(new Date(seconds(0)), 10).name);
  const path = changeFilePath(directory, { backup, firstRevision: 11 });
  const whole = await readFile(path);
  await appendFile(path, whole.subarray(0, 60));
  await appendFile(path, "torn");
  let last = 0;
  for await (const { end } of readFrames(path)) last = end;
  assert.ok(last >= whole.length);
  const writer = await ChangeWriter.resume(path, whole.length);
  await writer.append([changes(seconds(3), [12])]);
  await writer.close();
  assert.deepEqual(await revisionOf(directory, { kind: "latest" }), [10, 12]);
});

const year = 366 * 86_400;

test("a time is found after the clock was ahead, and refused while it was", async (t) => {
  const directory = await directoryWith(
    t,
    { atSeconds: 0, after: 1, frames: [changes(seconds(1), [2]), changes(seconds(year + 5), [3])] },
    { atSeconds: year + 6, after: 3, frames: [changes(seconds(year + 7), [4]), changes(seconds(10), [5])] },
    { atSeconds: year + 7, after: 5, frames: [changes(seconds(12), [6]), changes(seconds(14), [7])] },
  );
  const at = (time: number) => revisionOf(directory, { kind: "time", atMs: seconds(time) });
  assert.equal((await at(11))[1], 5);
  assert.deepEqual(await at(13), [5, 6]);
  for (const time of [6, 15]) await assert.rejects(at(time), /clock was wrong, and may have jumped/);
});

test("a time is found after the clock was behind, and refused if the clock showed it twice", async (t) => {
  const frames = [1, 3, -year, 10, 20, 12, 22, 24].map((time, n) => changes(seconds(time), [n + 2]));
  const directory = await directoryWith(t, { atSeconds: 0, after: 1, frames });
  const at = (time: number) => revisionOf(directory, { kind: "time", atMs: seconds(time) });
  assert.deepEqual(
    [await at(2), await at(23)],
    [
      [1, 2],
      [1, 8],
    ],
  );
  await assert.rejects(at(5), /clock was wrong/);
  await assert.rejects(at(15), /showed that time at revisions 5 and 7/);
});

test("a time before a recovery leads to the earlier lineage, although the later one has that revision", async (t) => {
  const directory = await directoryWith(
    t,
    { atSeconds: 0, after: 10, frames: [changes(seconds(2), [11, 12]), changes(seconds(4), [13])] },
    { atSeconds: 10, after: 11, frames: [changes(seconds(11), [12]), changes(seconds(13), [13])] },
  );
  const at = (time: number) => revisionOf(directory, { kind: "time", atMs: seconds(time) });
  assert.deepEqual(
    [await at(3), await at(12)],
    [
      [10, 12],
      [11, 12],
    ],
  );
  await assert.rejects(at(6), /restored or recovered between/);
});

test("after a cluster has started empty, only a revision or an earlier time chooses a history", async (t) => {
  const old = { atSeconds: 0, after: 3, frames: [changes(seconds(2), [4]), changes(seconds(4), [5])] };
  const empty = { atSeconds: 10, after: 1, frames: [changes(seconds(12), [2]), changes(seconds(14), [3])] };
  const directory = await directoryWith(t, old, empty);
  const both = /different histories.*\n.*revisions 1 to 3: --revision 3\n.*revisions 3 to 5: --revision 5$/;
  await assert.rejects(revisionOf(directory, { kind: "latest" }), both);
  const named = /different histories.*\n.*--revision 3\n.*--revision 5\n.*as it was at .*:13Z: --revision 2$/;
  await assert.rejects(revisionOf(directory, { kind: "time", atMs: seconds(13) }), named);
  await assert.rejects(revisionOf(directory, { kind: "time", atMs: seconds(15) }), both);
  assert.deepEqual(await revisionOf(directory, { kind: "time", atMs: seconds(3) }), [3, 4]);
  assert.deepEqual(await revisionOf(directory, { kind: "revision", revision: 5 }), [3, 5]);
  assert.deepEqual(await revisionOf(directory, { kind: "revision", revision: 3 }), [1, 3]);

  const overtaking = { atSeconds: 20, after: 3, frames: [changes(seconds(22), [4, 5, 6, 7])] };
  const overtaken = await directoryWith(t, old, empty, overtaking);
  await assert.rejects(revisionOf(overtaken, { kind: "latest" }), /1 to 7: --revision 7\n.*3 to 5: the file .*-r3.db/);

  const restored = await directoryWith(t, old, empty, { atSeconds: 20, after: 1e9, frames: [] });
  assert.deepEqual(await revisionOf(restored, { kind: "latest" }), [1e9, 1e9]);
  assert.deepEqual(await revisionOf(restored, { kind: "revision", revision: 5 }), [3, 5]);
});

test("a restored cluster is a rival only if the original one was still recorded after it", async (t) => {
  const restored = { atSeconds: 100, after: 1e9, clusterId: 2n, frames: [] };
  const latest = async (lastSeconds: number) => {
    const original = { atSeconds: 0, after: 3, frames: [changes(seconds(lastSeconds), [4])] };
    return revisionOf(await directoryWith(t, original, restored), { kind: "latest" });
  };
  assert.deepEqual(await latest(90), [1e9, 1e9]);
  await assert.rejects(latest(500), /--revision 1000000000\n.*--revision 4$/);
});

test("the backup of a member without a quorum is the latest only if its revision is the highest", async (t) => {
  const directory = await directoryWith(t, { atSeconds: 0, after: 10, frames: [changes(seconds(2), [11, 12])] });
  const addStale = async (atSeconds: number, revision: number): Promise<[number, number]> => {
    const stem = backupStem(createBackupEntry(new Date(seconds(atSeconds)), revision).name);
    for (const ending of ["db", "stale"]) await writeFile(join(directory, `${stem}.${ending}`), "");
    return revisionOf(directory, { kind: "latest" });
  };
  assert.deepEqual(await addStale(5, 11), [10, 12]);
  assert.deepEqual(await addStale(6, 15), [15, 15]);
  assert.deepEqual(await addStale(7, 8), [15, 15]);
  assert.deepEqual(await revisionOf(directory, { kind: "revision", revision: 11 }), [10, 11]);
  assert.deepEqual(await revisionOf(directory, { kind: "revision", revision: 15 }), [15, 15]);
});

test("after a new backup, the recorder reads only the files from that backup's revision on", async (t) => {
  const directory = await directoryWith(t);
  const previous = backupStem(createBackupEntry(new Date(noon), 10).name);
  const path = (firstRevision: number) => changeFilePath(directory, { backup: previous, firstRevision });
  // Reading this one would fail.
  await mkdir(path(11));
  for (const after of [20, 22]) {
    const writer = await ChangeWriter.create(path(after + 1), { kind: "begin", clusterId: 1n, after });
    await writer.append([changes(seconds(after), [after + 1, after + 2])]);
    await writer.close();
  }
  const backup = createBackupEntry(new Date(seconds(21)), 21);
  const { file } = await findResumePosition(directory, { backup, historySinceMs: 0 });
  const frames = await Array.fromAsync(readFrames(file!.path));
  const events = frames.flatMap(({ frame }) => (frame.kind === "changes" ? frame.events : []));
  assert.deepEqual(
    events.map(({ kv }) => kv!.modRevision),
    [22, 23, 24],
  );
});

test("frames are read whole wherever a block ends, and a truncated one is left out", async (t) => {
  const quiet: ChangeFrame = { kind: "quiet", atMs: noon };
  // The block ends inside the large frame, and then at each byte of the next one.
  for (let shortBy = 52; shortBy < 74; shortBy++) {
    const kv = mvccpb.KeyValue.create({ value: Buffer.alloc(readBlockBytes - shortBy, 1), modRevision: 11 });
    const large: ChangeFrame = { kind: "changes", atMs: noon, isLate: false, events: [mvccpb.Event.create({ kv })] };
    const frames: ChangeFrame[] = [large, quiet, quiet];
    const directory = await directoryWith(t, { atSeconds: 0, after: 10, frames });
    const path = join(directory, (await listChangeFiles(directory))[0]!.name);
    const found = await Array.fromAsync(readFrames(path));
    assert.deepEqual(
      found.slice(1).map(({ frame }) => frame),
      frames,
    );
    await truncate(path, found[2]!.end + (shortBy % 17));
    assert.deepEqual(
      await Array.fromAsync(readFrames(path), ({ end }) => end),
      found.slice(0, 3).map(({ end }) => end),
    );
  }
});

test("a point has exactly the revisions up to it, although a gap follows", async (t) => {
  const revisions = Array.from({ length: 200 }, (_, n) => 11 + n);
  const frames = [...revisions, 300].map((revision) => changes(seconds(revision), [revision]));
  const directory = await directoryWith(t, { atSeconds: 0, after: 10, frames });
  for (const revision of [11, 74, 75, 210]) {
    const { point } = await choosePoint(directory, { kind: "revision", revision });
    const replayed = (await Array.fromAsync(point.changes())).flat().map((recorded) => recorded.revision);
    assert.deepEqual(replayed, revisions.slice(0, revision - 10));
  }
});
