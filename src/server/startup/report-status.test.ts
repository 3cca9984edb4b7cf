// Goal: the status line of `systemctl status` says why a member does not serve, and names members.
import assert from "node:assert/strict";
import { test } from "node:test";
import { createCondition, type Finding } from "../../platform/base/index.ts";
import { type StatusSource, statusLine } from "./report-status.ts";

function lineOf({
  leader = 0n,
  isReady = false,
  failures = [] as string[],
  invalid = [] as string[],
  found = [] as Finding[],
}): string {
  const peers = [undefined, failures[0], failures[1]].map((failure, n) => ({
    id: BigInt(n + 1),
    name: `m${n + 1}`,
    peerUrls: [],
    isLearner: false,
    isReachable: n > 0 && failure === undefined,
    failure,
  }));
  const raft = { leader, isLeader: leader === 1n, appliedIndex: 7 };
  const member = { id: 1n, raft, status: { peers }, storage: { sizeBytes: 0 }, header: () => ({ revision: 3 }) };
  const tls = { listInvalidCertificates: () => invalid };
  const line = statusLine({
    member: member as unknown as StatusSource["member"],
    tls,
    conditions: { list: () => found },
    isReady: () => isReady,
  });
  return line.replace(/, revision 3, db .*/, "");
}

test("without a quorum it names the missing members and why they are missing", () => {
  assert.equal(
    lineOf({ failures: ["connect ECONNREFUSED 10.0.0.2:2380", "cluster ID mismatch: the remote's is 1f"] }),
    "no leader, waiting for a quorum: needs m2 (not running) or m3 (rejects this member: it belongs to another cluster)",
  );
  assert.match(
    lineOf({ failures: ["socket hang up", "timeout"] }),
    /m2 \(closes the .* certificate\) or m3 \(timeout\)/,
  );
  assert.equal(lineOf({ failures: ["timeout"] }), "no leader, waiting for an election");
});

test("problems come before the role, and warnings after it", () => {
  const found = [createCondition("disk-full", "m1"), createCondition("peers-unreachable", "m1", { peers: ["m3"] })];
  assert.equal(
    lineOf({ leader: 2n, isReady: true, found }),
    "PROBLEM: its disk is full, so it rejects writes, follower, leader m2, WARNING: cannot reach m3",
  );
});

test("the leader is named, and an invalid certificate comes first", () => {
  assert.equal(lineOf({ leader: 2n }), "catching up, at log entry 7, leader m2");
  assert.equal(lineOf({ leader: 2n, isReady: true, invalid: ["EXPIRED"] }), "EXPIRED, follower, leader m2");
});
