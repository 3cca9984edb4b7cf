import assert from "node:assert/strict";
import { test } from "node:test";
import type { LogFields, Logger } from "../../../platform/base/index.ts";
import { ManualClock } from "../../../platform/base/testing/manual-clock.ts";
import { Metrics } from "../../../platform/host/index.ts";
import { CompactionRunner, finishCompaction } from "./compaction-runner.ts";

function startRunner() {
  const clock = new ManualClock();
  const metrics = new Metrics().etcd;
  const logged: LogFields[] = [];
  const failures: unknown[] = [];
  const nobody = (): void => undefined;
  const logger: Logger = {
    debug: nobody,
    warn: nobody,
    error: nobody,
    info: (message, fields) => void logged.push({ message, ...fields }),
  };
  const runs: { end(): void; fail(error: Error): void }[] = [];
  const store = {
    isCompactionPending: true,
    runCompaction: () =>
      new Promise<{ compactRevision: number; removedRecords: number; removedBytes: number }>((resolve, reject) => {
        const result = { compactRevision: 7, removedRecords: 5, removedBytes: 500 };
        runs.push({ end: () => resolve(result), fail: reject });
      }),
  };
  const state = { store };
  const runner = new CompactionRunner({
    state,
    clock,
    logger,
    metrics,
    failed: (error) => failures.push(error),
  });
  return { clock, metrics, logged, failures, runs, store, state, runner };
}

test("a finished compaction is logged and measured once, however often it was requested", async () => {
  const { clock, metrics, logged, runs, runner, store } = startRunner();
  runner.run();
  runner.run();
  await clock.advance(250);
  store.isCompactionPending = false;
  runs[0]!.end();
  await clock.yield();
  assert.equal(runs.length, 1);
  assert.deepEqual(logged, [
    {
      message: "finished scheduled compaction",
      "compact-revision": 7,
      took: "250ms",
      "removed-records": 5,
      "removed-bytes": 500,
    },
  ]);
  assert.equal(metrics.etcd_debugging_mvcc_db_compaction_keys_total.value, 5);
  assert.equal(metrics.etcd_debugging_mvcc_db_compaction_total_duration_milliseconds.sum, 250);
  assert.equal(metrics.etcd_debugging_mvcc_db_compaction_last.value, 1_700_000_000);
  store.isCompactionPending = true;
  runner.run();
  assert.equal(runs.length, 2);
});

test("nothing runs if there is nothing to remove", () => {
  const { runs, runner, store } = startRunner();
  store.isCompactionPending = false;
  runner.run();
  assert.equal(runs.length, 0);
});

test("a store that fails is reported", async () => {
  const { clock, runs, runner, failures } = startRunner();
  const error = new Error("EIO");
  runner.run();
  runs[0]!.fail(error);
  await clock.yield();
  assert.deepEqual(failures, [error]);
});

for (const ending of ["ends", "fails"]) {
  test(`a received store's pending compaction runs after that of the replaced store ${ending}`, async () => {
    const { clock, runs, runner, state, store, logged, failures } = startRunner();
    runner.run();
    state.store = { ...store };
    runner.run();
    if (ending === "ends") runs[0]!.end();
    else runs[0]!.fail(new Error("superseded"));
    await clock.yield();
    assert.deepEqual([runs.length, logged, failures], [2, [], []]);
  });
}

test("a physical compaction continues in the store that replaces the first one", async () => {
  const { clock, runs, store } = startRunner();
  const commits: string[] = [];
  const state = { store, backend: { commit: async () => void commits.push("old") } };
  const finished = finishCompaction(state as never);
  Object.assign(state, { store: { ...store }, backend: { commit: async () => void commits.push("new") } });
  runs[0]!.fail(new Error("superseded"));
  await clock.yield();
  runs[1]!.end();
  await finished;
  assert.deepEqual(commits, ["new"]);
});
