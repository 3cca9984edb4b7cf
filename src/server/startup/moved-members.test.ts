import assert from "node:assert/strict";
import { mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import type { Logger } from "../../platform/base/index.ts";
import { ManualClock } from "../../platform/base/testing/manual-clock.ts";
import { pathExists } from "../../platform/host/index.ts";
import { movedPeersMarker } from "../../store/datadir/layout/index.ts";
import type { Member } from "../core/index.ts";
import { MovedMembers } from "./moved-members.ts";

const logger: Logger = { debug() {}, info() {}, warn() {}, error() {} };
const moved = {
  a: { from: ["http://old-a:1"], to: ["http://new-a:1"] },
  b: { from: ["http://old-b:1"], to: ["http://new-b:1"] },
};

async function dataDirWith(t: TestContext, text: string): Promise<string> {
  const dataDir = await mkdtemp(join(tmpdir(), "etcd-moved-"));
  t.after(() => rm(dataDir, { recursive: true }));
  await mkdir(join(dataDir, "member"));
  await writeFile(movedPeersMarker(dataDir).path, text);
  return dataDir;
}

test("a member is dialled at its new URLs until the cluster has recorded others", async (t) => {
  const members = (await MovedMembers.read(await dataDirWith(t, JSON.stringify(moved))))!;
  assert.deepEqual(members.urlsOf(0xbn, ["http://old-b:1"]), ["http://new-b:1"]);
  assert.deepEqual(members.urlsOf(0xbn, ["http://third:1"]), ["http://third:1"]);
  assert.deepEqual(members.urlsOf(0xcn, ["http://c:1"]), ["http://c:1"]);
});

test("a store is fetched from a member's current URLs, not those in a snapshot", async (t) => {
  const members = (await MovedMembers.read(await dataDirWith(t, JSON.stringify(moved))))!;
  const former = { peerUrls: ["http://older-b:1"], clientUrls: ["http://older-b:2"] };
  assert.deepEqual(members.placeOf({ id: 0xbn, ...former }), {
    id: 0xbn,
    peerUrls: ["http://new-b:1"],
    clientUrls: ["http://new-b:2"],
  });
  assert.deepEqual(members.placeOf({ id: 0xcn, ...former }), { id: 0xcn, ...former });
});

test("the cluster records a member's own URLs at once, and those of others if they do not", async (t) => {
  const dataDir = await dataDirWith(t, JSON.stringify(moved));
  const updates = await recordedBy(dataDir, { refusals: 1 });
  assert.deepEqual(updates, ["a http://new-a:1 after 1000", "b http://new-b:1 after 5000"]);
  assert.equal(await pathExists(movedPeersMarker(dataDir).path), false);
});

test("two members exchange their URLs through a temporary third URL", async (t) => {
  const [a, b, room] = ["http://old-a:1", "http://old-b:1", "http://old-b:2"];
  const exchange = { a: { from: [a], to: [b], via: [room] }, b: { from: [b], to: [a] } };
  const dataDir = await dataDirWith(t, JSON.stringify(exchange));
  const members = (await MovedMembers.read(dataDir))!;
  assert.deepEqual(members.urlsOf(0xan, [room]), [b]);
  assert.deepEqual(await recordedBy(dataDir, { advertised: b }), [
    `a ${room} after 0`,
    `b ${a} after 5000`,
    `a ${b} after 6000`,
  ]);
});

interface Course {
  /** Number of initial updates that fail. */
  readonly refusals?: number;
  readonly advertised?: string;
}

/** The updates that member a proposes until the cluster has recorded all URLs. */
async function recordedBy(
  dataDir: string,
  { advertised = "http://new-a:1", refusals: rejections = 0 }: Course,
): Promise<readonly string[]> {
  const members = (await MovedMembers.read(dataDir))!;
  const clock = new ManualClock();
  const recorded = new Map([
    [0xan, ["http://old-a:1"]],
    [0xbn, ["http://old-b:1"]],
  ]);
  const updates: string[] = [];
  let refused = 0;
  const member = {
    id: 0xan,
    members: {
      list: async () => [...recorded].map(([id, peerUrls]) => ({ id, peerUrls })),
      async update(id: bigint, peerUrls: string[]) {
        if (refused++ < rejections) throw new Error("no leader");
        updates.push(`${id.toString(16)} ${peerUrls} after ${clock.monotonicMs()}`);
        recorded.set(id, peerUrls);
      },
    },
  } as unknown as Member;
  let isDone = false;
  const urls = [advertised];
  const recording = members.record({ member, advertised: urls, clock, logger }).then(() => {
    isDone = true;
  });
  await clock.advance(0);
  while (!isDone) await clock.advance(1_000);
  await recording;
  return updates;
}

test("a damaged file aborts startup, and names the remedy", async (t) => {
  const dataDir = await dataDirWith(t, "{");
  await assert.rejects(MovedMembers.read(dataDir), /MOVED is damaged: run "etcdctl cluster move/);
});
