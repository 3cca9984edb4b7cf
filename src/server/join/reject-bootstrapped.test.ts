import assert from "node:assert/strict";
import { test } from "node:test";
import { rejectBootstrapped } from "./reject-bootstrapped.ts";
import { fakeDeps, memberOf } from "./testing/fake-deps.ts";

const peerUrls = ["http://a:1", "http://b:1"];
const ownPeerUrls = ["http://own:1"];

function query(memberId: bigint, members = [memberOf(1n, "http://a:1", "a"), memberOf(2n, "x")]) {
  const clusters = { "http://b:1": { clusterId: 9n, members } };
  return rejectBootstrapped({ memberId, ownPeerUrls, peerUrls }, fakeDeps({ clusters }));
}

test("a member that the running cluster knows as started is rejected", async () => {
  await assert.rejects(query(1n), /member 1 has already been bootstrapped.*etcdctl init --replace /);
});

test("a member that the others know but that has never run may start", async () => {
  await query(2n);
});

test("an unknown member may start, and so may one without a response", async () => {
  await query(3n);
  await rejectBootstrapped({ memberId: 1n, ownPeerUrls, peerUrls }, fakeDeps({}));
});

test("a member that was removed and added again is told how to join", async () => {
  const waiting = memberOf(7n, "http://own:1");
  await assert.rejects(query(3n, [waiting]), /waits for this member, 7; .* existing/);
  const hasRun = memberOf(7n, "http://own:1", "own");
  await assert.rejects(query(3n, [hasRun]), /member 7 has already been bootstrapped/);
});
