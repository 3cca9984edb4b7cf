import assert from "node:assert/strict";
import { test } from "node:test";
import type { Logger } from "../../../platform/base/index.ts";
import { ManualClock } from "../../../platform/base/testing/manual-clock.ts";
import type { DelayReport } from "./heartbeat-notes.ts";
import { pauseMinMs, recoveryMs, StallDetector } from "./stall-detector.ts";

const tickMs = 100;
const electionTimeoutMs = 1_000;
const nobody = (): void => undefined;

function patient() {
  const clock = new ManualClock();
  const events: string[] = [];
  const tell = (message: string): void => void events.push(message);
  const logger: Logger = { debug: nobody, info: tell, warn: tell, error: tell };
  const handedTo: bigint[] = [];
  const causes: string[] = [];
  const deps = {
    clock,
    logger,
    electionTimeoutMs,
    isLeader: true,
    isOvertaken: true,
    hasCommittedEntries: (_id: bigint): boolean => true,
    unwrittenBytes: 0,
    writingSinceMs: undefined as number | undefined,
    diskFault: undefined as string | undefined,
    successor: 2n as bigint | undefined,
    findSuccessor: (isFit: (id: bigint) => boolean): bigint | undefined => (isFit(2n) ? deps.successor : undefined),
    notes: { tick: 1, pausedUntilMs: 0, findReport: (): DelayReport | undefined => ({ tick: 1, delayMs: 0 }) },
    transferLeadership: (to: bigint): void => void handedTo.push(to),
    steppedAside: (cause: string): void => void causes.push(cause),
  };
  const detector = new StallDetector(deps);
  /** Ticks on time for this long. */
  const live = async (ms: number): Promise<void> => {
    for (let passedMs = 0; passedMs < ms; passedMs += tickMs) {
      await clock.advance(tickMs);
      detector.check(tickMs);
    }
  };
  return { clock, deps, care: detector, live, events, handedTo, causes };
}

test("a healthy leader stays leader", async () => {
  const { care: detector, live, events, handedTo } = patient();
  await live(60_000);
  assert.equal(detector.fault, undefined);
  assert.deepEqual(handedTo, []);
  assert.deepEqual(events, []);
});

test("a leader with a slow disk stays until the others have committed without it", async () => {
  const { clock, deps, live, handedTo } = patient();
  Object.assign(deps, { writingSinceMs: clock.monotonicMs(), isOvertaken: false });
  await live(5_000);
  assert.deepEqual(handedTo.slice(), []);
  deps.isOvertaken = true;
  await live(tickMs);
  assert.deepEqual(handedTo, [2n]);
});

test("a late tick causes no transfer while clients overload the leader", async () => {
  const { clock, care: detector, live, handedTo } = patient();
  for (const isOverloaded of [true, false]) {
    detector.observeLoad(() => isOverloaded);
    await live(tickMs);
    await clock.advance(electionTimeoutMs);
    detector.check(tickMs);
    assert.deepEqual(handedTo, isOverloaded ? [] : [2n]);
  }
});

test("a large write may take three election timeouts", async () => {
  const { clock, deps, live, handedTo } = patient();
  Object.assign(deps, { writingSinceMs: clock.monotonicMs(), unwrittenBytes: 10_000_000 });
  await live(3 * electionTimeoutMs - tickMs);
  assert.deepEqual(handedTo.slice(), []);
  await live(tickMs);
  assert.deepEqual(handedTo, [2n]);
});

test("a write that takes half an election timeout makes the leader transfer leadership, once", async () => {
  const { clock, deps, care: detector, live, events, handedTo, causes } = patient();
  await live(1_000);
  deps.writingSinceMs = clock.monotonicMs();
  await live(electionTimeoutMs / 2 - tickMs);
  assert.deepEqual(handedTo, []);
  await live(tickMs);
  assert.deepEqual(handedTo, [2n]);
  assert.match(detector.fault ?? "", /a WAL write has been pending for 500 ms/);
  await live(2_000);
  assert.deepEqual(handedTo, [2n]);
  assert.deepEqual(causes, ["disk"]);
  assert.deepEqual(events, ["member is too slow to lead", "slow leader is transferring leadership"]);
});

test("an event loop blocked for half an election timeout makes the leader transfer leadership", async () => {
  const { clock, care: detector, live, handedTo, causes } = patient();
  await live(1_000);
  await clock.advance(tickMs + electionTimeoutMs / 2);
  detector.check(tickMs);
  assert.deepEqual(handedTo, [2n]);
  assert.deepEqual(causes, ["event-loop"]);
});

test("a full disk makes the leader transfer leadership", async () => {
  const { deps, care: detector, live, handedTo } = patient();
  deps.diskFault = "no space left on device";
  await live(tickMs);
  assert.deepEqual(handedTo, [2n]);
  assert.equal(detector.fault, "no space left on device");
});

test("a disk that fills up does not wait for the pause after an earlier transfer", async () => {
  const { clock, deps, live, handedTo } = patient();
  deps.writingSinceMs = clock.monotonicMs();
  await live(1_000);
  assert.deepEqual(handedTo, [2n]);
  deps.isLeader = true;
  deps.diskFault = "no space left on device";
  await live(1_000);
  assert.deepEqual(handedTo, [2n, 2n]);
});

test("when the symptom has been gone for long enough the member may lead again", async () => {
  const { clock, deps, care: detector, live, events } = patient();
  await live(1_000);
  deps.writingSinceMs = clock.monotonicMs();
  await live(1_000);
  deps.writingSinceMs = undefined;
  await live(recoveryMs - tickMs);
  assert.notEqual(detector.fault, undefined);
  await live(tickMs);
  assert.equal(detector.fault, undefined);
  assert.equal(events.at(-1), "member is fast enough to lead again");
});

test("a slow follower logs it and has no leadership to transfer", async () => {
  const { deps, care: detector, live, handedTo } = patient();
  deps.isLeader = false;
  deps.diskFault = "no space left on device";
  await live(1_000);
  assert.deepEqual(handedTo, []);
  assert.notEqual(detector.fault, undefined);
});

test("a leader without a successor stays until there is one", async () => {
  const { deps, live, handedTo } = patient();
  deps.successor = undefined;
  deps.diskFault = "no space left on device";
  await live(1_000);
  assert.deepEqual(handedTo, []);
  deps.successor = 3n;
  await live(tickMs);
  assert.deepEqual(handedTo, [3n]);
});

test("a leader that is elected again and still slow waits twice as long each time", async () => {
  const { deps, live, handedTo } = patient();
  deps.diskFault = "no space left on device";
  await live(tickMs);
  await live(pauseMinMs - tickMs);
  assert.equal(handedTo.length, 1);
  await live(tickMs);
  assert.equal(handedTo.length, 2);
  await live(2 * pauseMinMs - tickMs);
  assert.equal(handedTo.length, 2);
  await live(tickMs);
  assert.equal(handedTo.length, 3);
});

test("a follower that reports nothing gets the leadership only for a fault of the disk", async () => {
  const { clock, deps, live, handedTo } = patient();
  deps.notes.findReport = () => undefined;
  await live(tickMs);
  await clock.advance(electionTimeoutMs);
  await live(2_000);
  assert.deepEqual(handedTo.slice(), []);
  deps.writingSinceMs = clock.monotonicMs();
  await live(electionTimeoutMs / 2);
  assert.deepEqual(handedTo, [2n]);
});

test("a full disk is no reason to transfer to a member whose disk is full too", async () => {
  const { deps, care: detector, live, handedTo } = patient();
  deps.diskFault = "no space left on device";
  deps.notes.findReport = () => ({ tick: 1, delayMs: detector.delayMs });
  await live(1_000);
  assert.deepEqual(handedTo, []);
});

test("after another member's transfer, a blocked event loop waits for the pause, but a slow disk does not", async () => {
  const { clock, deps, live, handedTo } = patient();
  deps.notes.pausedUntilMs = pauseMinMs;
  await live(tickMs);
  await clock.advance(electionTimeoutMs);
  await live(2_000);
  assert.deepEqual(handedTo.slice(), []);
  deps.writingSinceMs = clock.monotonicMs();
  await live(electionTimeoutMs / 2);
  assert.deepEqual(handedTo, [2n]);
});

test("a leader whose disk has hung repeats a transfer that has failed", async () => {
  const { clock, deps, live, handedTo } = patient();
  deps.writingSinceMs = clock.monotonicMs();
  await live(3 * electionTimeoutMs);
  assert.equal(handedTo.length, 1);
  await live(electionTimeoutMs);
  assert.equal(handedTo.length, 2);
  await live(3 * electionTimeoutMs);
  assert.equal(handedTo.length, 3);
});

test("a leader whose disk has hung chooses a voter that stores entries, whatever its earlier delays", async () => {
  const { clock, deps, live, handedTo } = patient();
  deps.notes.findReport = () => ({ tick: 1, delayMs: 60_000 });
  deps.findSuccessor = (isFit) => [2n, 3n].find(isFit);
  deps.hasCommittedEntries = (id) => id === 3n;
  deps.writingSinceMs = clock.monotonicMs();
  await live(4 * electionTimeoutMs);
  assert.deepEqual(handedTo, [3n]);
});

test("a series of slow writes is no hung disk", async () => {
  const { clock, deps, live, handedTo } = patient();
  deps.notes.findReport = () => ({ tick: 1, delayMs: 2 * electionTimeoutMs });
  for (let n = 0; n < 10; n++) {
    deps.writingSinceMs = clock.monotonicMs();
    await live(3 * electionTimeoutMs);
  }
  assert.deepEqual(handedTo, []);
});
