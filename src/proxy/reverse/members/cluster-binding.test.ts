// Which clusters a proxy follows, from the reports of their members.
import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { test } from "node:test";
import { ManualClock } from "../../../platform/base/testing/manual-clock.ts";
import type { ClusterReport } from "../../../wire/http/index.ts";
import { followLimits } from "../limits.ts";
import { ClusterBinding } from "./cluster-binding.ts";
import { decodeKnownCluster, encodeKnownCluster, type KnownCluster } from "./known-cluster.ts";

const logger = { debug() {}, info() {}, warn() {}, error() {} };

/** Members with consecutive IDs at these hosts; the first one leads and reports. */
function reportOf(clusterId: bigint, hosts: string, more: Partial<ClusterReport> = {}): ClusterReport {
  const members = [...hosts].map((host, n) => ({
    id: clusterId + BigInt(n + 1),
    clientUrls: [`http://${host}:2379`],
    peerUrls: [],
    isLearner: false,
  }));
  const state = { memberId: clusterId + 1n, leader: clusterId + 1n, isLearner: false, committed: 9, applied: 9 };
  const lineage = { restoredAtMs: 0, origin: [11n, 12n, 13n], ancestors: [] };
  return { clusterId, members, revision: 5, removed: [], ...state, ...lineage, ...more };
}

const first = reportOf(10n, "abc");
const restored = reportOf(20n, "abc", { restoredAtMs: 100 });

function setUp(known?: KnownCluster) {
  const clock = new ManualClock();
  const binding = new ClusterBinding({ clock, logger, async save() {} }, known);
  const judge = (report: ClusterReport, urls = report.members[0]!.clientUrls): string => {
    const verdict = binding.judge(report, urls);
    return verdict.kind === "rejected" ? verdict.reason : verdict.kind;
  };
  if (known === undefined) judge(first);
  return { clock, binding, judge };
}

test("a restored cluster is followed once only it has a leader, and the old one never again", () => {
  const { binding, judge } = setUp();
  binding.setHasLeader(true);
  assert.match(judge(restored), /still has a leader/);
  binding.setHasLeader(false);
  assert.match(judge({ ...restored, leader: 0n }), /no leader yet/);
  assert.equal(judge(restored), "replaced");
  assert.match(judge(first), /a restore has replaced/);
  assert.match(setUp(decodeKnownCluster(encodeKnownCluster(binding.known))).judge(first), /a restore has replaced/);
});

test("of two restores from one backup the later is followed", () => {
  const { judge } = setUp();
  assert.equal(judge(restored), "replaced");
  assert.equal(judge(reportOf(30n, "abc", { restoredAtMs: 200 })), "replaced");
  assert.match(judge(restored), /a restore has replaced/);
});

test("a backup may be older or newer than the proxy's member list, but not of other members", () => {
  assert.equal(setUp().judge({ ...restored, origin: [11n] }), "replaced");
  assert.equal(setUp().judge({ ...restored, origin: [11n, 12n, 13n, 14n] }), "replaced");
  for (const origin of [[], [41n], [11n, 42n, 43n]]) {
    assert.equal(setUp().judge({ ...restored, origin }), "it belongs to another cluster");
  }
});

test("a cluster at other addresses is followed after a grace period, unless it has run beside the first", async () => {
  const { binding, clock, judge } = setUp();
  const staging = reportOf(30n, "s", { restoredAtMs: 100 });
  const moved = reportOf(20n, "xyz", { restoredAtMs: 100 });
  binding.setHasLeader(true);
  binding.noteNeighbor(staging, ["http://s:2379"]);
  binding.setHasLeader(false);
  assert.match(judge(moved), /may elect a leader again/);
  await clock.advance(followLimits.graceMs);
  assert.match(judge(staging), /has run beside/);
  assert.equal(judge(moved), "replaced");
});

for (const [what, hosts] of [
  ["other addresses", "s"],
  ["the same local addresses", "abc"],
] as const) {
  test(`a copy in the pool that advertises ${what} is followed only at the address of a member`, async () => {
    const { binding, clock, judge } = setUp();
    const [atMember, beside] = [["http://nat:1"], ["http://nat:2"]];
    const copy = reportOf(30n, hosts, { restoredAtMs: 100 });
    judge(first, atMember);
    binding.setHasLeader(true);
    judge(copy, beside);
    binding.setHasLeader(false);
    assert.match(judge({ ...copy, clusterId: 40n }, beside), /may elect a leader again/);
    await clock.advance(followLimits.graceMs);
    assert.match(judge(copy, beside), /has run beside/);
    assert.equal(judge(copy, atMember), "replaced");
  });
}

test("the address of a removed member is no longer a member's", () => {
  const { binding, judge } = setUp();
  judge({ ...first, memberId: 13n }, ["http://nat:3"]);
  judge(reportOf(10n, "ab", { removed: [13n] }));
  binding.setHasLeader(true);
  assert.match(judge(restored, ["http://nat:3"]), /has run beside/);
});

test("the file of an earlier release has only the cluster ID, which the founders prove", () => {
  const founders = Buffer.from("000000000000000b000000000000000d", "hex");
  const id = createHash("sha1").update(founders).digest().readBigUInt64BE().toString(16);
  const known = decodeKnownCluster(`{"PeerURLs":[],"ClientURLs":["http://a:2379"],"ClusterID":"${id}"}`);
  assert.equal(setUp(known).judge(restored), "replaced");
  assert.equal(setUp(known).judge({ ...restored, origin: [11n, 12n] }), "it belongs to another cluster");
  assert.equal(setUp(known).judge({ ...restored, origin: [7n], ancestors: [known.clusterId!] }), "replaced");
});

test("a restore that keeps the cluster ID starts a new history, once for all its members", () => {
  const { judge } = setUp();
  assert.equal(judge({ ...first, restoredAtMs: 100 }), "replaced");
  assert.equal(judge({ ...first, memberId: 12n, restoredAtMs: 101 }), "adopted");
  assert.equal(judge({ ...first, restoredAtMs: 100 }), "adopted");
  assert.equal(judge({ ...first, restoredAtMs: 200 }), "replaced");
});

test("after a recovery the removed members are not used, even with a quorum of their own", () => {
  const { binding, judge } = setUp();
  assert.equal(judge(reportOf(10n, "a", { removed: [12n, 13n] })), "replaced");
  assert.match(judge({ ...first, memberId: 12n, leader: 12n, applied: 99 }), /was removed/);
  assert.equal(binding.adoptList(first), false);
  assert.deepEqual(binding.known.clientUrls, ["http://a:2379"]);
});

test("the list of a member that lags does not replace a newer one", () => {
  const { binding, judge } = setUp();
  assert.equal(judge(reportOf(10n, "abcd", { applied: 10 })), "adopted");
  assert.equal(judge({ ...first, memberId: 12n }), "accepted");
  assert.equal(binding.known.clientUrls.length, 4);
});

test("a failed save is repeated with the next report", async () => {
  const clock = new ManualClock();
  let saves = 0;
  const save = async (): Promise<void> => {
    if (++saves === 1) throw new Error("ENOSPC");
  };
  const binding = new ClusterBinding({ clock, logger, save }, undefined);
  for (const expected of [1, 2, 2]) {
    binding.judge(first, first.members[0]!.clientUrls);
    await clock.yield();
    assert.equal(saves, expected);
  }
});
