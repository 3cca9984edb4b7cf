import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { test } from "node:test";
import { ManualClock } from "../../../platform/base/testing/manual-clock.ts";
import { MemoryDisk } from "../../../platform/base/testing/memory-disk.ts";
import { Metrics } from "../../../platform/host/index.ts";
import { EntryType, emptyConfState } from "../../../raft/index.ts";
import { silentLogger } from "../../../store/apply/testing/key-space.ts";
import type { MemberOptions } from "../options/member-options.ts";
import { findLog, findMisplacement } from "../repair/inspect-log.ts";
import { expectedMembers, openMemberLog, withTermOf } from "./open-log.ts";

const sha1 = (bytes: Buffer): Buffer => createHash("sha1").update(bytes).digest();
const dirs = { wal: "/wal", snap: "/snap", store: "/store" };

function settings(fields: Partial<MemberOptions> = {}): MemberOptions {
  const initialCluster = ["a", "b", "c"].map((name) => ({ name, peerUrls: [`http://${name}:2380`] }));
  return { name: "a", initialCluster, initialClusterToken: "t", ...fields } as MemberOptions;
}

async function openLog(disk: MemoryDisk, options: MemberOptions, places = dirs) {
  const clock = new ManualClock();
  const deps = { disk, clock, logger: silentLogger, metrics: new Metrics(), sha1 };
  const { identity, persisted, wal } = await openMemberLog(options, deps, places);
  await wal.close();
  return { identity, persisted };
}

/** The cluster that member 7 was added to. */
const join = {
  clusterId: 99n,
  memberId: 7n,
  members: [
    { id: 5n, name: "x", peerUrls: ["http://x:2380"], clientUrls: [], isLearner: false },
    { id: 7n, name: "", peerUrls: ["http://a:2380"], clientUrls: [], isLearner: false },
  ],
};

test("all members of a new cluster start with the same committed entries, one for each member", async () => {
  const a = await openLog(new MemoryDisk(), settings());
  const b = await openLog(new MemoryDisk(), settings({ name: "b" }));
  assert.deepEqual(a.persisted, b.persisted);
  assert.notEqual(a.identity.memberId, b.identity.memberId);
  assert.equal(a.identity.clusterId, b.identity.clusterId);
  const { entries, hardState } = a.persisted;
  assert.deepEqual(hardState, { term: 1, vote: 0n, commit: 3 });
  assert.deepEqual(
    entries.map(({ index, type }) => [index, type]),
    [1, 2, 3].map((index) => [index, EntryType.confChange]),
  );
});

test("a new WAL interrupted by a crash is created again, if the settings are for the same member", async () => {
  const disk = new MemoryDisk();
  const { identity } = await openLog(disk, settings({ join }));
  assert.deepEqual(identity, { memberId: 7n, clusterId: 99n });
  const again = await openLog(disk, settings());
  assert.deepEqual(again.identity, { memberId: 7n, clusterId: 99n });
  assert.deepEqual(again.persisted.entries, [], "a member that joins waits for its leader");
  const own = (await openLog(new MemoryDisk(), settings())).identity;
  const cut = new MemoryDisk();
  await openLog(cut, settings({ join: { ...own, members: [] } }));
  const begun = await openLog(cut, settings());
  assert.equal(begun.persisted.entries.length, 3);
});

test("an old WAL in --wal-dir is not used for a restored store", async () => {
  const disk = new MemoryDisk();
  const elsewhere = { ...dirs, wal: "/elsewhere" };
  const place = { disk, clock: new ManualClock(), dirs: elsewhere, hasBackend: true };
  await openLog(disk, settings(), elsewhere);
  assert.equal(await findMisplacement(await findLog(place), place), undefined);
  await openLog(disk, settings());
  assert.match(
    JSON.stringify(await findMisplacement(await findLog(place), place)),
    /a WAL in \/elsewhere \(--wal-dir\) and another one next to the backend, in \/wal"/,
  );
});

test("until the log contains the members, they come from the settings or from the cluster to join", async () => {
  const own = (await openLog(new MemoryDisk(), settings())).identity;
  const names = (identity = own, fields = {}) =>
    expectedMembers(identity, settings(fields), sha1).map(({ name }) => name);
  assert.deepEqual(names().toSorted(), ["a", "b", "c"]);
  assert.deepEqual(names(own, { initialClusterToken: "other" }), []);
  assert.deepEqual(names({ memberId: 7n, clusterId: 99n }), []);
  assert.deepEqual(names({ memberId: 7n, clusterId: 99n }, { join }), ["x", ""]);
});

test("the term of the last entries is restored, without a vote, if a crash lost it", () => {
  const hardState = { term: 9, vote: 7n, commit: 3 };
  assert.deepEqual(withTermOf({ term: 10 }, hardState), { term: 10, vote: 0n, commit: 3 });
});

test("the term and vote of a complete log are not changed", () => {
  const hardState = { term: 9, vote: 7n, commit: 3 };
  assert.equal(withTermOf({ term: 9 }, hardState), hardState);
  assert.equal(withTermOf(undefined, hardState), hardState);
});

test("a leader's snapshot counts if its commit index was stored before a crash, and otherwise never", async () => {
  for (const isFinished of [true, false]) {
    const disk = new MemoryDisk();
    const deps = { disk, clock: new ManualClock(), logger: silentLogger, metrics: new Metrics(), sha1 };
    const metadata = { index: 5, term: 2, confState: emptyConfState };
    const hardState = { term: 2, vote: 0n, commit: 5 };
    const first = await openMemberLog(settings(), deps, dirs);
    await first.files.save({ data: Buffer.alloc(0), metadata });
    await first.wal.saveSnapshot(metadata);
    if (isFinished) await first.wal.append({ entries: [], hardState });
    await first.wal.close();

    const second = await openMemberLog(settings(), deps, dirs);
    const indexes = isFinished ? [6] : [4, 5, 6];
    const entries = indexes.map((index) => ({ term: 2, index, type: EntryType.normal, data: Buffer.alloc(0) }));
    await second.wal.append({ entries, hardState: { ...hardState, commit: 6 } });
    await second.wal.close();

    const { persisted } = await openLog(disk, settings());
    assert.deepEqual([persisted.applied, persisted.entries.length], isFinished ? [5, 1] : [0, 6]);
  }
});
