import assert from "node:assert/strict";
import { test } from "node:test";
import { etcdError } from "../../../platform/base/index.ts";
import { ManualClock } from "../../../platform/base/testing/manual-clock.ts";
import { leaderlessRequestsMax, pendingProposalBytesMax } from "../options/limits.ts";
import { type Proposal, Proposals } from "./proposals.ts";

function startProposals() {
  const clock = new ManualClock();
  const lost: bigint[] = [];
  const proposals = new Proposals({ clock, timeoutError: () => etcdError("Timeout"), lost: ({ id }) => lost.push(id) });
  let lastId = 0n;
  const propose = (data = Buffer.from("x")): { proposal: Proposal; response: Promise<unknown> } => {
    const { promise: response, resolve, reject } = Promise.withResolvers<unknown>();
    const startedMs = clock.monotonicMs();
    const proposal = {
      id: ++lastId,
      data,
      asLeader: false,
      startedMs,
      deadlineMs: startedMs + 7_000,
      propose: () => ({ kind: "dropped", reason: "noLeader" }) as const,
      resolve,
      reject,
    };
    return { proposal, response };
  };
  return { clock, proposals, propose, lost };
}

test("a leader's proposal is only resolved by the entry with its index and term", async () => {
  const { proposals, propose, lost } = startProposals();
  const { proposal, response } = propose();
  proposals.logged(proposal, { index: 5, term: 2 });
  assert.equal(proposals.take({ index: 6, term: 2 }), undefined);
  assert.equal(proposals.take({ index: 5, term: 2 }), proposal);
  proposal.resolve("done");
  assert.equal(await response, "done");
  assert.equal(proposals.count, 0);
  assert.deepEqual(lost, []);
});

test("a leader's proposal is lost when an entry of another term is committed in its place", () => {
  const { proposals, propose, lost } = startProposals();
  proposals.logged(propose().proposal, { index: 5, term: 2 });
  assert.equal(proposals.take({ index: 5, term: 3 }), undefined);
  assert.deepEqual(lost, [1n]);
  assert.equal(proposals.count, 0);
});

test("a proposal whose index is reused may still be found by its id", () => {
  const { proposals, propose, lost } = startProposals();
  const first = propose().proposal;
  proposals.logged(first, { index: 5, term: 2 });
  assert.equal(proposals.hasForwarded, false);
  proposals.logged(propose().proposal, { index: 5, term: 4 });
  assert.equal(proposals.takeForwarded(first.id), first);
  assert.equal(proposals.count, 1);
  assert.deepEqual(lost, []);
});

test("proposals time out in any state, and leave no timer", async () => {
  const { clock, proposals, propose } = startProposals();
  const ways = [propose(), propose(), propose()] as const;
  proposals.logged(ways[0].proposal, { index: 1, term: 1 });
  proposals.forwarded(ways[1].proposal);
  proposals.leaderless(ways[2].proposal);
  const responses = ways.map(({ response }, way) =>
    assert.rejects(response, way === 2 ? /^EtcdError: context deadline exceeded$/ : /request timed out/),
  );
  await clock.advance(7_500);
  await Promise.all(responses);
  assert.equal(proposals.failed, 3);
  assert.equal(clock.pendingTimers, 0);
});

test("a proposal that waited for a leader keeps its deadline", async () => {
  const { clock, proposals, propose } = startProposals();
  const { proposal, response } = propose();
  proposals.leaderless(proposal);
  await clock.advance(6_000);
  for (const waiting of proposals.takeLeaderless()) proposals.forwarded(waiting);
  const late = assert.rejects(response, /request timed out/);
  await clock.advance(1_250);
  await late;
});

test("proposals sent to a lost leader fail once an entry of the next term is applied", async () => {
  const { clock, proposals, propose } = startProposals();
  const [answered, lost, later] = [propose(), propose(), propose()];
  proposals.forwarded(answered.proposal);
  proposals.forwarded(lost.proposal);
  proposals.leaderGone(4);
  proposals.forwarded(later.proposal);
  proposals.appliedTerm(4);
  assert.equal(proposals.takeForwarded(answered.proposal.id), answered.proposal);
  assert.equal(proposals.count, 2);
  const rejection = assert.rejects(lost.response, /timed out, possibly due to previous leader failure/);
  proposals.appliedTerm(5);
  await rejection;
  assert.equal(proposals.takeForwarded(later.proposal.id), later.proposal);
  assert.deepEqual([proposals.count, proposals.failed], [0, 1]);
  proposals.appliedTerm(6);
  await clock.advance(1_000);
  assert.equal(clock.pendingTimers, 0);
});

test("waiting bytes are limited, in any state", async () => {
  const { proposals, propose } = startProposals();
  assert.ok(proposals.hasRoomFor(pendingProposalBytesMax));
  const { proposal, response } = propose(Buffer.alloc(10));
  proposals.leaderless(proposal);
  assert.ok(!proposals.hasRoomFor(pendingProposalBytesMax));
  for (const waiting of proposals.takeLeaderless()) proposals.forwarded(waiting);
  assert.ok(!proposals.hasRoomFor(pendingProposalBytesMax));
  const failed = assert.rejects(response, /server stopped/);
  proposals.failAll(() => new Error("server stopped"));
  await failed;
  assert.ok(proposals.hasRoomFor(pendingProposalBytesMax));
});

test("the number of requests that wait for a leader is limited", async () => {
  const { proposals, propose } = startProposals();
  for (let n = 0; n < leaderlessRequestsMax; n++) proposals.leaderless(propose().proposal);
  const { proposal, response } = propose();
  proposals.leaderless(proposal);
  await assert.rejects(response, /too many requests/);
  assert.equal(proposals.count, leaderlessRequestsMax);
});

test("only what was forwarded before a connection was lost fails early, and only after the grace period", async () => {
  const { clock, proposals, propose, lost } = startProposals();
  const [dropped, arrived] = [propose(), propose()];
  for (const { proposal } of [dropped, arrived]) proposals.forwarded(proposal);
  proposals.leaderless(propose().proposal);
  proposals.connectionLost(2_000);
  const failure = assert.rejects(dropped.response, /timed out/);
  await clock.advance(1);
  proposals.forwarded(propose().proposal);
  await clock.advance(1_900);
  assert.equal(proposals.takeForwarded(arrived.proposal.id), arrived.proposal);
  await clock.advance(500);
  assert.deepEqual([proposals.count, lost], [2, []]);
  await failure;
});
