import assert from "node:assert/strict";
import { test } from "node:test";
import { writeFile } from "../../../platform/base/index.ts";
import { ManualClock } from "../../../platform/base/testing/manual-clock.ts";
import { MemoryDisk } from "../../../platform/base/testing/memory-disk.ts";
import { SeededRandom } from "../../../platform/base/testing/seeded-random.ts";
import { testSeed } from "../../../platform/base/testing/test-run.ts";
import { makeNamesDurable } from "../../../platform/host/index.ts";
import { memberPaths } from "../layout/index.ts";
import { StateRecord } from "./state-record.ts";

const note = { cause: "a fault", peers: [{ peerUrls: ["http://m2:2380"] }] };
const rebuilt = { term: 3, lossTerm: 0 };
const request = { lastTerm: 2, lastIndex: 9, expiresAtMs: 1 };
const oldMarkers = {
  REPAIRING: JSON.stringify({ ...note, discardsBackend: true, isDiverged: true, isLogLost: false }),
  REPAIRS: JSON.stringify({ repairs: [{ atMs: 1, cause: "earlier" }], ownsAlarm: true, incompleteInTerm: 2 }),
  RECOVERING: JSON.stringify(request),
  "WAL-REBUILT-3": "",
  "QUOTA-ALARM": "",
};
const converted = {
  pending: { kind: "backend", backend: "diverged", ...note },
  recovery: request,
  rebuilt,
  ownAlarms: ["CORRUPT", "NOSPACE"],
  repairs: [{ atMs: 1, cause: "earlier" }],
};

const put = (disk: MemoryDisk, name: string, content: string | Buffer) =>
  writeFile(disk, `/data/member/${name}`, Buffer.from(content));
const list = async (disk: MemoryDisk, dir = "/data/member") =>
  (await disk.readDirectory(dir))
    .map(({ name }) => name)
    .filter((name) => !name.endsWith(".tmp"))
    .sort();

async function createDisk(files: Record<string, string> = {}): Promise<MemoryDisk> {
  const disk = new MemoryDisk();
  await disk.makeDirectory("/data/member");
  await makeNamesDurable(disk, "/data/member");
  for (const [name, content] of Object.entries(files)) await put(disk, name, content);
  return disk;
}

async function load(disk: MemoryDisk, { converts = true } = {}): Promise<StateRecord> {
  const record = new StateRecord({ disk, clock: new ManualClock(), dirs: memberPaths("/data") });
  await record.load();
  if (converts) await record.convert();
  return record;
}

test("no flipped bit in one copy changes the state, and that copy is restored", async () => {
  const disk = await createDisk();
  await (await load(disk)).update({ rebuilt, ownAlarms: ["CORRUPT"] });
  const whole = await disk.readFile("/data/member/STATE");
  for (const [name, other] of [
    ["STATE", "STATE.copy"],
    ["STATE.copy", "STATE"],
  ] as const) {
    for (let bit = 0; bit < 8 * whole.length; bit++) {
      const damaged = Buffer.from(whole);
      damaged[bit >> 3]! ^= 1 << (bit & 7);
      await put(disk, name, damaged);
      assert.partialDeepStrictEqual((await load(disk)).state, { rebuilt, ownAlarms: ["CORRUPT"] }, `${damaged}`);
      await put(disk, other, "garbage");
      assert.deepEqual((await load(disk)).state.rebuilt, rebuilt, `${damaged}`);
    }
  }
});

test("without an intact copy, or with a damaged RECOVERING, the state is unknown and nothing is overwritten", async () => {
  for (const files of [{ STATE: "{", "STATE.copy": "" }, { "STATE.copy": "{" }, { RECOVERING: "{" }]) {
    const disk = await createDisk({ ...files, "WAL-REBUILT-3": "" });
    const record = await load(disk);
    await record.setPending({ kind: "log", ...note });
    assert.match(record.damage!, /member\/(STATE|RECOVERING) is damaged/);
    for (const [name, text] of Object.entries(files))
      assert.equal(`${await disk.readFile(`/data/member/${name}`)}`, text);
    assert.ok(await disk.exists("/data/member/WAL-REBUILT-3"));
  }
});

test("REPLACING exists exactly while release 1.4 must not start, and an empty state has no file", async () => {
  const disk = await createDisk();
  const record = await load(disk);
  for (const [field, value] of Object.entries({ pending: { kind: "log", ...note }, recovery: request, rebuilt })) {
    await record.update({ [field]: value });
    assert.deepEqual(await list(disk, "/data"), ["REPLACING", "REPLACING.copy", "member"]);
    await record.update({ [field]: undefined });
    assert.deepEqual([await list(disk, "/data"), await list(disk)], [["member"], []]);
  }
  await record.addRepair("a fault");
  await record.setOwnAlarm("NOSPACE", true);
  assert.deepEqual(await list(disk, "/data"), ["member"]);
});

test("deleting CONFLICT or REPAIRS withdraws only that part, and damage to them withdraws nothing", async () => {
  const disk = await createDisk();
  const record = await load(disk);
  await record.update({ rebuilt, ownAlarms: ["NOSPACE"] });
  await record.addRepair("a fault");
  await record.setPending({ kind: "conflict", ...note });
  const read = async () => {
    const { pending, repairs, ...rest } = (await load(disk)).state;
    assert.deepEqual(rest, { recovery: undefined, rebuilt, ownAlarms: ["NOSPACE"] });
    return [pending?.cause, repairs.length];
  };
  for (const name of ["CONFLICT", "REPAIRS"]) await put(disk, name, "garbage");
  assert.deepEqual(await read(), ["a fault", 1]);
  await disk.remove("/data/member/CONFLICT");
  assert.deepEqual(await read(), [undefined, 1]);
  await disk.remove("/data/member/REPAIRS");
  assert.deepEqual(await read(), [undefined, 0]);
});

test("a damaged REPAIRS of an earlier release counts as the member's claim to a CORRUPT alarm", async () => {
  assert.deepEqual((await load(await createDisk({ REPAIRS: "{" }))).state.ownAlarms, ["CORRUPT"]);
});

test("a REPAIRING that cannot be read stays, and counts again once it can", async () => {
  const disk = await createDisk({ REPAIRING: "{" });
  assert.partialDeepStrictEqual((await load(disk, { converts: false })).state.pending, {
    kind: "log",
    backend: "damaged",
  });
  assert.deepEqual(await list(disk), ["REPAIRING"]);
  await put(disk, "REPAIRING", oldMarkers.REPAIRING);
  assert.deepEqual((await load(disk)).state.pending, converted.pending);
});

test("the old markers stay as they are until the start goes ahead", async () => {
  const disk = await createDisk(oldMarkers);
  assert.deepEqual((await load(disk, { converts: false })).state, converted);
  assert.deepEqual([await list(disk, "/data"), await list(disk)], [["member"], Object.keys(oldMarkers).sort()]);
});

test("the old markers give the same state after a crash at any step of their conversion", async () => {
  const random = new SeededRandom(testSeed);
  for (let cutAt = 0, isDone = false; !isDone; cutAt++) {
    const first = await createDisk(oldMarkers);
    const { operations } = first;
    first.configure({ onOperation: ({ number }) => (number === operations + cutAt ? "power-cut" : undefined) });
    isDone = await load(first).then(Boolean, (error) => (error.code === "EPOWER" ? false : Promise.reject(error)));
    for (const disk of [
      first.crashed({ unsynced: "kept" }),
      first.crashed({ unsynced: "torn", random, names: "any" }),
    ]) {
      const where = `seed ${testSeed}, crash at ${cutAt}`;
      const left = await list(disk);
      const hasAllMarkers = Object.keys(oldMarkers).every((name) => left.includes(name));
      assert.ok(hasAllMarkers || (await disk.exists("/data/REPLACING")), `release 1.4 cannot misread it, ${where}`);
      assert.deepEqual((await load(disk)).state, converted, where);
      assert.deepEqual(await list(disk), ["REPAIRS", "STATE", "STATE.copy"], where);
    }
  }
});

test("a full disk delays the conversion, and what has ended since does not come back", async () => {
  const disk = await createDisk(oldMarkers);
  disk.configure({ capacityBytes: 0 });
  const record = await load(disk);
  assert.deepEqual(record.state, converted);
  disk.configure({});
  await record.update({ recovery: undefined });
  assert.deepEqual((await load(disk)).state, { ...converted, recovery: undefined });
});

test("what release 1.4 has noted after a downgrade is added to the record", async () => {
  const disk = await createDisk();
  await (await load(disk)).addRepair("by 2.0");
  for (const name of ["REPAIRS", "WAL-REBUILT-3"] as const) await put(disk, name, oldMarkers[name]);
  const { state } = await load(disk);
  assert.deepEqual([state.repairs.map(({ cause }) => cause), state.rebuilt], [["earlier", "by 2.0"], rebuilt]);
});
