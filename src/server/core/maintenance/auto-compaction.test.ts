import assert from "node:assert/strict";
import { test } from "node:test";
import type { Logger } from "../../../platform/base/index.ts";
import { ManualClock } from "../../../platform/base/testing/manual-clock.ts";
import type { CompactionPolicy } from "../options/member-options.ts";
import { startAutoCompactor } from "./auto-compaction.ts";
import type { RevisionSamples } from "./revisions-file.ts";

const quiet: Logger = { debug() {}, info() {}, warn() {}, error() {} };
const minuteMs = 60_000;

function run(policy: CompactionPolicy, isLeader = () => true) {
  const clock = new ManualClock();
  const compacted: number[] = [];
  const state = { revision: 1, refuse: undefined as string | undefined };
  const compactor = startAutoCompactor(policy, {
    clock,
    logger: quiet,
    target: {
      currentRevision: () => state.revision,
      isLeader,
      async compact(revision) {
        if (state.refuse !== undefined) throw new Error(state.refuse);
        compacted.push(revision);
      },
    },
  });
  return { clock, compacted, state, compactor };
}

test("periodic mode compacts to the revision seen one period ago", async () => {
  const { clock, compacted, state, compactor } = run({ kind: "periodic", periodMs: 10 * minuteMs });
  for (let minute = 1; minute <= 30; minute++) {
    await clock.advance(minuteMs);
    state.revision = 1 + minute * 100;
  }
  assert.deepEqual(compacted, [1, 901, 1901]);
  compactor.stop();
  assert.equal(clock.pendingTimers, 0);
});

test("periodic mode with a long period compacts every hour once the period has passed", async () => {
  const { clock, compacted, state, compactor } = run({ kind: "periodic", periodMs: 24 * 60 * minuteMs });
  for (let hour = 1; hour <= 27; hour++) {
    await clock.advance(60 * minuteMs);
    state.revision = hour * 1000;
  }
  assert.deepEqual(compacted, [1, 1000, 2000]);
  compactor.stop();
});

/** The revision is the member's uptime in minutes. @returns the age in hours of each compacted revision */
async function runWithRestarts(runs: readonly { periodHours: number; hours: number }[]): Promise<number[]> {
  const ages: number[] = [];
  let [uptimeMs, saved] = [minuteMs, [] as RevisionSamples];
  for (const { periodHours, hours } of runs) {
    const clock = new ManualClock();
    const startMs = clock.monotonicMs();
    const currentRevision = () => (uptimeMs + clock.monotonicMs() - startMs) / minuteMs;
    const compact = async (revision: number) => void ages.push((currentRevision() - revision) / 60);
    const save = async (samples: RevisionSamples): Promise<void> => {
      saved = samples;
    };
    const revisionsFile = { restored: saved, save };
    const deps = { clock, logger: quiet, revisionsFile, target: { currentRevision, isLeader: () => true, compact } };
    const compactor = startAutoCompactor({ kind: "periodic", periodMs: periodHours * 60 * minuteMs }, deps);
    for (let step = 0; step < hours * 10; step++) await clock.advance(6 * minuteMs);
    compactor.stop();
    uptimeMs += hours * 60 * minuteMs;
    assert.ok(saved.length <= 1_025);
  }
  return ages;
}

test("periodic mode compacts although the member restarts more often, and keeps the whole period", async () => {
  const run = { periodHours: 24, hours: 7 };
  assert.deepEqual(await runWithRestarts([run, run, run]), []);
  assert.deepEqual(await runWithRestarts([run, run, run, run]), [24, 24, 24, 24, 24]);
});

test("saved revisions serve a longer period, a shorter one, and one with more samples than are saved", async () => {
  const first = { periodHours: 4, hours: 3 };
  assert.deepEqual(await runWithRestarts([first, { periodHours: 6, hours: 3 }]), [6]);
  assert.deepEqual(await runWithRestarts([first, { periodHours: 2, hours: 1 }]), [2]);
  const ages = await runWithRestarts(Array.from({ length: 5 }, () => ({ periodHours: 168, hours: 40 })));
  assert.ok(ages.length >= 30 && ages.every((age) => age >= 168 && age < 169), `${ages}`);
});

test("revision mode keeps the configured number of revisions", async () => {
  const { clock, compacted, state, compactor } = run({ kind: "revision", revisions: 1000 });
  await clock.advance(5 * minuteMs);
  state.revision = 1500;
  await clock.advance(5 * minuteMs);
  await clock.advance(5 * minuteMs);
  assert.deepEqual(compacted, [500]);
  compactor.stop();
});

test("a follower does not compact", async () => {
  const { clock, compacted, compactor } = run({ kind: "revision", revisions: 0 }, () => false);
  await clock.advance(60 * minuteMs);
  assert.deepEqual(compacted, []);
  compactor.stop();
});

test("a rejected compaction is retried, one already done is not", async () => {
  const { clock, compacted, state, compactor } = run({ kind: "revision", revisions: 10 });
  state.revision = 100;
  state.refuse = "etcdserver: request timed out";
  await clock.advance(5 * minuteMs);
  state.refuse = undefined;
  await clock.advance(5 * minuteMs);
  assert.deepEqual(compacted, [90]);
  state.revision = 200;
  state.refuse = "etcdserver: mvcc: required revision has been compacted";
  await clock.advance(5 * minuteMs);
  state.refuse = undefined;
  await clock.advance(5 * minuteMs);
  assert.deepEqual(compacted, [90]);
  compactor.stop();
});
