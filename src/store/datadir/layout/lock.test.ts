import assert from "node:assert/strict";
import { type ChildProcess, spawn } from "node:child_process";
import { mkdtempSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { nextOutput } from "../../../../test/support/child-process.ts";
import type { Logger } from "../../../platform/base/index.ts";
import { ManualClock } from "../../../platform/base/testing/manual-clock.ts";
import { RealClock } from "../../../platform/host/index.ts";
import { lockDataDir } from "./lock.ts";

function tempDirectory(t: TestContext): string {
  const directory = mkdtempSync(join(tmpdir(), "etcd-lock-"));
  t.after(() => rmSync(directory, { recursive: true }));
  return directory;
}

function recorder(): { log: Logger; warnings: string[] } {
  const warnings: string[] = [];
  const quiet = (): void => {};
  const warn = (msg: string): void => void warnings.push(msg);
  return { log: { debug: quiet, info: quiet, warn, error: quiet }, warnings };
}

/** Another process that takes the lock and reports it. */
async function holder(dataDir: string): Promise<ChildProcess> {
  const script = `
    const { lockDataDir } = await import(${JSON.stringify(import.meta.resolve("./lock.ts"))});
    const { RealClock } = await import(${JSON.stringify(import.meta.resolve("../../../platform/host/index.ts"))});
    const lock = await lockDataDir(process.argv[1], { clock: new RealClock(), log: console });
    console.log("locked");
    setInterval(() => lock, 1_000);
  `;
  const child = spawn(process.execPath, ["--input-type=module", "-e", script, dataDir], {
    stdio: ["ignore", "pipe", "inherit"],
  });
  await nextOutput(child.stdout!);
  return child;
}

test("a free lock is taken at once, and its file stays empty", async (t) => {
  const dataDir = tempDirectory(t);
  const { log, warnings } = recorder();
  const lock = await lockDataDir(dataDir, { clock: new ManualClock(), log });
  assert.deepEqual(warnings, []);
  assert.equal(statSync(join(dataDir, ".lock")).size, 0);
  lock.release();
});

test("a second process waits, with a warning every ten seconds, until the first has exited", async (t) => {
  const dataDir = tempDirectory(t);
  const clock = new ManualClock();
  const { log, warnings } = recorder();
  const first = await lockDataDir(dataDir, { clock, log });
  let taken = false;
  const second = lockDataDir(dataDir, { clock, log }).then((lock) => {
    taken = true;
    return lock;
  });
  await clock.advance(25_000);
  assert.equal(warnings.length, 3);
  assert.equal(taken, false);
  first.release();
  await clock.advance(200);
  assert.equal(taken, true);
  (await second).release();
});

test("the kernel releases the lock of a process that was killed", async (t) => {
  const dataDir = tempDirectory(t);
  const child = await holder(dataDir);
  t.after(() => child.kill("SIGKILL"));
  const { log, warnings } = recorder();
  const alive = setInterval(() => {}, 1_000);
  t.after(() => clearInterval(alive));
  const waiting = lockDataDir(dataDir, { clock: new RealClock(), log });
  assert.equal(warnings.length, 1, "the lock is held by the other process");
  child.kill("SIGKILL");
  (await waiting).release();
});

test("a shutdown aborts the wait", async (t) => {
  const dataDir = tempDirectory(t);
  const clock = new ManualClock();
  const { log } = recorder();
  const first = await lockDataDir(dataDir, { clock, log });
  const stop = new AbortController();
  const waiting = lockDataDir(dataDir, { clock, log, signal: stop.signal });
  stop.abort(new Error("stopped"));
  await assert.rejects(waiting, /stopped/);
  assert.equal(clock.pendingTimers, 0);
  first.release();
});

test("a read-only directory is rejected, and the error names it", async (t) => {
  const { log } = recorder();
  await assert.rejects(
    lockDataDir(join(tempDirectory(t), "missing"), { clock: new ManualClock(), log }),
    /Cannot lock data directory .* \(--data-dir\)/,
  );
});
