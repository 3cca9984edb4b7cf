import assert from "node:assert/strict";
import { once } from "node:events";
import { test } from "node:test";
import { etcdError, type Logger } from "../../../platform/base/index.ts";
import { ManualClock } from "../../../platform/base/testing/manual-clock.ts";
import { type LeaderCall, LeaderClient } from "./leader-client.ts";
import { LeaderWatch } from "./leader-watch.ts";

const ownId = 1n;
const quiet: Logger = { debug() {}, info() {}, warn() {}, error() {} };

function startQuestions(leader = 0n) {
  const clock = new ManualClock();
  const raft = { leader };
  const leaderWatch = new LeaderWatch(() => raft.leader, clock);
  const asked: bigint[] = [];
  const responses: (string | Error)[] = [];
  const leaderCall: LeaderCall<string> = {
    what: "the time of day",
    runLocally: async () => (raft.leader === ownId ? "own response" : undefined),
    forwardTo: async (member, replaced) => {
      asked.push(member);
      const response = responses.shift() ?? new Error("no response");
      if (response === "silence") throw await once(replaced, "abort");
      if (response instanceof Error) throw response;
      return response;
    },
    isFinal: ({ kind }) => kind === "LearnerNotReady",
  };
  const leaderClient = new LeaderClient({ ownId, leaderWatch, clock, logger: quiet, timeoutMs: 7_000 });
  const elect = (to: bigint): void => {
    raft.leader = to;
    leaderWatch.changed();
  };
  return { clock, asked, answers: responses, elect, call: () => leaderClient.call(leaderCall) };
}

test("the leader serves its own requests locally", async () => {
  const { asked, call } = startQuestions(ownId);
  assert.equal(await call(), "own response");
  assert.deepEqual(asked, []);
});

test("a request is retried at the current leader until it responds", async () => {
  const { clock, asked, answers: responses, elect, call } = startQuestions(2n);
  responses.push(new Error("connection refused"), etcdError("NotLeader"), "its response");
  const response = call();
  await clock.yield();
  await clock.advance(50);
  elect(3n);
  await clock.yield();
  await clock.advance(50);
  assert.equal(await response, "its response");
  assert.deepEqual(asked, [2n, 2n, 3n]);
});

test("a member that becomes the leader meanwhile serves the request locally", async () => {
  const { clock, elect, call } = startQuestions();
  const response = call();
  await clock.yield();
  await clock.advance(3_000);
  elect(ownId);
  await clock.yield();
  await clock.advance(50);
  assert.equal(await response, "own response");
});

test("a request that the leader rejects is not retried", async () => {
  const { asked, answers: responses, call } = startQuestions(2n);
  responses.push(etcdError("LearnerNotReady"));
  await assert.rejects(call(), { kind: "LearnerNotReady" });
  assert.deepEqual(asked, [2n]);
});

test("without a leader, or without its response, a request times out", async () => {
  const alone = startQuestions();
  const unanswered = assert.rejects(alone.call(), { kind: "NoLeader" });
  await alone.clock.yield();
  await alone.clock.advance(7_000);
  await unanswered;
  const unheard = startQuestions(2n);
  const timedOut = assert.rejects(unheard.call(), { kind: "Timeout" });
  await unheard.clock.yield();
  await unheard.clock.advance(7_100);
  await timedOut;
  assert.equal(unheard.clock.pendingTimers, 0);
});

test("a request to a silent leader goes to its successor as soon as that is known", async () => {
  const { clock, asked, answers: responses, elect, call } = startQuestions(2n);
  responses.push("silence", "its response");
  const response = call();
  for (const leader of [2n, 0n, 2n, 0n, 3n]) {
    elect(leader);
    await clock.yield();
    assert.deepEqual(asked, [2n]);
    await clock.advance(50);
  }
  assert.equal(await response, "its response");
  assert.deepEqual(asked, [2n, 3n]);
});
