import assert from "node:assert/strict";
import { test } from "node:test";
import { ManualClock } from "../../../platform/base/testing/manual-clock.ts";
import { MemoryDisk } from "../../../platform/base/testing/memory-disk.ts";
import { Metrics } from "../../../platform/host/index.ts";
import { emptyConfState } from "../../../raft/index.ts";
import { openSimulatedBackend } from "../../../store/backend/testing/simulated-backend.ts";
import { encodeSnapshot } from "../../../store/wal/index.ts";
import type { DataResponse } from "../../peer/index.ts";
import type { MemberDeps } from "../options/member-deps.ts";
import { Repair } from "../repair/repair.ts";
import { reportOf, votersUpTo } from "../testing/data-reports.ts";
import { optionsInTest } from "../testing/options-in-test.ts";
import { openMemberLog } from "./open-log.ts";
import { openOrRebuildLog } from "./rebuild-log.ts";

const members = votersUpTo(5);
const dirs = { wal: "/member/wal", snap: "/member/snap", store: "/member/store" };
const options = optionsInTest({ name: "m1", initialCluster: [], join: { clusterId: 9n, memberId: 1n, members } });

function leaderOf(term: number, list = members): DataResponse {
  const confState = { ...emptyConfState, voters: list.map(({ id }) => id) };
  const snapshot = encodeSnapshot({ data: Buffer.from("members"), metadata: { index: 40, term, confState } });
  return reportOf(list, 2, { term, snapshot: snapshot.toString("base64") });
}

/** Starts member 1 of five, whose last WAL record is a damaged vote. Each attempt gets the next responses. */
async function rebuild(rounds: DataResponse[][]) {
  const [disk, clock] = [new MemoryDisk(), new ManualClock()];
  const logger = { debug() {}, info() {}, warn() {}, error() {} };
  const backend = await openSimulatedBackend({ disk, dir: dirs.store, writeBufferBytes: 4096 });
  const deps = { disk, clock, logger, backend, metrics: new Metrics() } as unknown as MemberDeps;
  const { wal } = await openMemberLog(options, deps, dirs);
  await wal.append({ entries: [], hardState: { term: 6, vote: 5n, commit: 0 } });
  await wal.close();
  for (const [, file] of disk.walk(dirs.wal)) file.damage(Buffer.of(4), file.syncedBytes - 2);
  const inspect = async ([url]: readonly string[]) => rounds[0]![Number(/m(\d)/.exec(url!)![1]) - 2]!;
  const repair = await Repair.open({
    ...{ ...deps, dirs, name: "m1", isAutomatic: true, checkIntervalMs: 0, fault: undefined },
    sources: { inspect, fetch: () => assert.fail("no store is needed") },
    openBackend: async () => backend,
    onDelay() {},
  });
  const awaited: string[] = [];
  repair.waitFor = async (what) => {
    awaited.push(what);
    rounds.shift();
  };
  return { awaited, ...(await openOrRebuildLog(options, deps, repair)).persisted };
}

test("a lost vote is not given again, although a majority knows nothing of its term", async () => {
  const followers = (term: number) => [3, 4].map((id) => reportOf(members, id, { term }));
  const { awaited, hardState } = await rebuild([
    [leaderOf(5), ...followers(5), "silent"],
    [leaderOf(5), ...followers(5), reportOf(members, 5, { term: 6 })],
    [leaderOf(7), ...followers(7), "repairing"],
  ]);
  assert.deepEqual(awaited, ["m5", "a leader among the other members"]);
  assert.deepEqual(hardState, { term: 7, vote: 1n, commit: 40 });
});

test("a member that was removed meanwhile is not rebuilt", async () => {
  const rest = members.slice(1);
  await assert.rejects(
    rebuild([[leaderOf(7, rest), ...[3, 4, 5].map((id) => reportOf(rest, id))]]),
    /permanently removed/,
  );
});
