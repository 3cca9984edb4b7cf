import assert from "node:assert/strict";
import { test } from "node:test";
import type { Logger } from "../../../platform/base/index.ts";
import { ManualClock } from "../../../platform/base/testing/manual-clock.ts";
import { MemoryDisk } from "../../../platform/base/testing/memory-disk.ts";
import { SeededRandom } from "../../../platform/base/testing/seeded-random.ts";
import { type Entry, EntryType, emptyConfState } from "../../../raft/index.ts";
import { isRaiseEntry } from "../../../store/apply/index.ts";
import { encodeConfChange } from "../../../store/membership/index.ts";
import { createWal, openWal, SnapshotFiles } from "../../../store/wal/index.ts";
import { raftpb } from "../../../wire/protobuf/index.ts";
import type { OpenedLog } from "../consensus/opened-log.ts";
import { forceNewCluster } from "./force-new-cluster.ts";
import { StartError } from "./start-error.ts";

const clock = new ManualClock();
const [dir, snapDir] = ["/wal", "/snap"];
const nobody = (): void => undefined;
const logger: Logger = { debug: nobody, info: nobody, warn: nobody, error: nobody };
const own = 0xan;

function memberEntry(index: number, id: bigint, isLearner = false): Entry {
  const member = { id, name: "", peerUrls: [`http://m${id}:1`], clientUrls: [], isLearner };
  const data = raftpb.ConfChange.encode(encodeConfChange({ kind: "add", member }, 0n));
  return { term: 1, index, type: EntryType.confChange, data };
}

function normalEntry(index: number, term = 5): Entry {
  return { term, index, type: EntryType.normal, data: Buffer.from(`${index}`) };
}

/** Three voters, then two committed entries, and two that may only be acknowledged. */
const ofThree = [
  memberEntry(1, own),
  memberEntry(2, 0xbn),
  memberEntry(3, 0xcn),
  normalEntry(4),
  normalEntry(5),
  normalEntry(6, 6),
  normalEntry(7, 6),
];

async function logOf(entries: readonly Entry[], commit: number, disk = new MemoryDisk()) {
  await disk.makeDirectory(snapDir);
  const wal = await createWal(disk, { dir, metadata: Buffer.from("m"), clock });
  const hardState = { term: 6, vote: 0xbn, commit };
  await wal.append({ entries, hardState });
  const persisted = { hardState, confState: emptyConfState, snapshot: undefined, entries, applied: 0 };
  const files = new SnapshotFiles(disk, { dir: snapDir, clock });
  const log: OpenedLog = { identity: { memberId: own, clusterId: 1n }, wal, files, persisted };
  return { disk, log };
}

function force(
  log: OpenedLog,
  options: { isRecovery?: boolean; storeIndex?: number; removed?: bigint; refused?: bigint } = {},
) {
  return forceNewCluster(log, {
    storeIndex: options.storeIndex ?? 0,
    peerUrls: ["http://own:1"],
    raisesRevision: options.isRecovery ?? false,
    isRemoved: (id) => id === options.removed,
    wasMade: ({ nodeId }) => nodeId !== options.refused,
    logger,
  });
}

/** The log as found by a restart. */
async function readBack(disk: MemoryDisk) {
  const start = { index: 0, term: 0 };
  const { wal, hardState, entries } = await openWal(disk, { dir, clock, start });
  await wal.close();
  return { hardState, entries: entries as readonly Entry[] };
}

function shown({ index, term, type, data }: Entry): string {
  if (type === EntryType.normal) return `${term}/${index} ${data}`;
  const change = raftpb.ConfChange.decode(data);
  return `${term}/${index} ${change.type}:${change.nodeId.toString(16)} ${change.context ?? ""}`.trim();
}

const [adds, removes] = [0, 1];

test("everything in the log is followed by the committed removal of all others", async () => {
  const { disk, log } = await logOf(ofThree, 5);
  const forced = await force(log);
  assert.deepEqual(forced.persisted.hardState, { term: 6, vote: 0xbn, commit: 9 });
  assert.deepEqual(forced.persisted.entries.slice(3).map(shown), [
    "5/4 4",
    "5/5 5",
    "6/6 6",
    "6/7 7",
    `6/8 ${removes}:b`,
    `6/9 ${removes}:c`,
  ]);
  await log.wal.close();
  assert.deepEqual(await readBack(disk), { hardState: forced.persisted.hardState, entries: forced.persisted.entries });
});

test("an uncommitted change of members is replaced, with what follows it", async () => {
  const entries = [...ofThree.slice(0, 6), memberEntry(7, 0xdn), normalEntry(8)];
  for (const [storeIndex, kept] of [
    [0, ["6/6 6", `6/7 ${removes}:b`, `6/8 ${removes}:c`]],
    // What is in the store is committed, whatever the log says.
    [7, ["6/6 6", shown(entries[6]!), "5/8 8", ...[9, 10, 11].map((at, n) => `6/${at} ${removes}:${"bcd"[n]}`)]],
  ] as const) {
    const { log } = await logOf(entries, 5);
    const forced = await force(log, { storeIndex });
    assert.deepEqual(forced.persisted.entries.slice(5).map(shown), kept);
    assert.equal(forced.persisted.hardState.commit, storeIndex === 0 ? 8 : 11);
    await log.wal.close();
  }
});

test("a member whose addition was rejected is not removed, as far as the store shows", async () => {
  for (const storeIndex of [2, 3]) {
    const { log } = await logOf(ofThree.slice(0, 5), 5);
    const forced = await force(log, { storeIndex, refused: 0xcn });
    const removed = [`6/6 ${removes}:b`, `6/7 ${removes}:c`].slice(0, storeIndex === 3 ? 1 : 2);
    assert.deepEqual(forced.persisted.entries.slice(5).map(shown), removed);
    await log.wal.close();
  }
});

test("after a snapshot the members are those in the snapshot and in later entries", async () => {
  const { log } = await logOf([], 0);
  const confState = { ...emptyConfState, voters: [own, 0xbn], learners: [0xdn] };
  const metadata = { index: 10, term: 5, confState };
  const entries = [memberEntry(11, 0xcn), normalEntry(12)];
  const hardState = { term: 6, vote: 0n, commit: 11 };
  await log.wal.append({ entries: [], hardState: { ...hardState, commit: 10 } });
  await log.wal.saveSnapshot(metadata);
  await log.wal.append({ entries, hardState });
  const snapshot = { data: Buffer.alloc(0), metadata };
  const persisted = { hardState, confState, snapshot, entries, applied: 10 };
  const forced = await force({ ...log, persisted });
  assert.deepEqual(forced.persisted.entries.slice(1).map(shown), [
    "5/12 12",
    `6/13 ${removes}:b`,
    `6/14 ${removes}:c`,
    `6/15 ${removes}:d`,
  ]);
  await log.wal.close();
});

test("a learner becomes a voter before the voters are removed", async () => {
  const entries = [memberEntry(1, 0xbn), memberEntry(2, own, true)];
  const { log } = await logOf(entries, 2);
  const forced = await force(log);
  assert.deepEqual(forced.persisted.entries.slice(2).map(shown), [
    `6/3 ${adds}:a {"id":10,"peerURLs":null,"isPromote":true}`,
    `6/4 ${removes}:b`,
  ]);
  await log.wal.close();
});

test("a member that is not in its log is added, with the URLs that it advertises", async () => {
  const { log } = await logOf([memberEntry(1, 0xbn), memberEntry(2, 0xcn, true)], 2);
  const forced = await force(log);
  assert.deepEqual(forced.persisted.entries.slice(2).map(shown), [
    `6/3 ${adds}:a {"id":10,"peerURLs":["http://own:1"]}`,
    `6/4 ${removes}:b`,
    `6/5 ${removes}:c`,
  ]);
  await log.wal.close();
});

test("a single member keeps its log, including entries not known to be committed", async () => {
  const { log } = await logOf([memberEntry(1, own), normalEntry(2), normalEntry(3)], 2);
  assert.equal(await force(log), log);
  await log.wal.close();
});

test("a removed member cannot rejoin", async () => {
  const { log } = await logOf(ofThree, 5);
  await assert.rejects(force(log, { removed: own }), (error) => {
    assert.ok(error instanceof StartError);
    assert.match(error.message, /^Cannot force a new cluster: member a was removed/);
    return true;
  });
  await log.wal.close();
});

test("after a crash in the middle it can be forced again", async () => {
  const outcomes = new Set<string>();
  for (let seed = 1; seed <= 50; seed += 1) {
    const random = new SeededRandom(seed);
    let isCut = false;
    const powered = new MemoryDisk({ onOperation: () => (isCut ? "power-cut" : undefined) });
    const { disk, log } = await logOf(ofThree, 5, powered);
    isCut = true;
    await assert.rejects(force(log));
    const torn = disk.crashed({ unsynced: "torn", random });
    const { hardState, entries } = await readBack(torn);
    assert.ok(hardState.commit === 5 || hardState.commit === 9, `seed ${seed}`);
    outcomes.add(entries.slice(7, 8).map(shown).join());

    const start = { index: 0, term: 0 };
    const { wal } = await openWal(torn, { dir, clock, start });
    const again = { ...log, wal, persisted: { ...log.persisted, hardState, entries } };
    const { persisted } = await force(again);
    await wal.close();
    const wanted = [`6/8 ${removes}:b`, `6/9 ${removes}:c`];
    assert.deepEqual(persisted.entries.slice(7).map(shown), wanted, `seed ${seed}`);
    assert.equal(persisted.hardState.commit, 9, `seed ${seed}`);
    assert.deepEqual((await readBack(torn)).entries, persisted.entries, `seed ${seed}`);
  }
  assert.deepEqual([...outcomes].sort(), ["", "6/8 1:b"], "crashes left both");
});

test("a recovery raises the revision before it removes a member, and upstream's flag does not", async () => {
  const listRaises = ({ persisted }: OpenedLog) => persisted.entries.filter(isRaiseEntry).map(({ index }) => index);
  const recovered = await force((await logOf(ofThree, 5)).log, { isRecovery: true });
  assert.deepEqual([listRaises(recovered), recovered.persisted.hardState.commit], [[8], 10]);
  assert.deepEqual(listRaises(await force(recovered, { isRecovery: true })), [8], "a finished one is not repeated");
  assert.deepEqual(listRaises(await force((await logOf(ofThree, 5)).log)), []);
});
