import assert from "node:assert/strict";
import { mkdtemp, rename, rm, symlink, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { ManualClock } from "../base/testing/manual-clock.ts";
import { FileWatcher, settleMsMax } from "./file-watcher.ts";
import { changeMode } from "./testing/change-mode.ts";

const pollIntervalMs = 1_000;

/** `retries`: the number of calls for which the listener asks for a retry. */
async function watchFile(t: TestContext, retries = 0) {
  const directory = await mkdtemp(join(tmpdir(), "file-watcher-"));
  t.after(() => rm(directory, { recursive: true }));
  const path = join(directory, "watched");
  await writeFile(path, "old");
  const clock = new ManualClock();
  const watcher = await FileWatcher.open([path], { clock, pollIntervalMs });
  let changes = 0;
  watcher.start({ onChange: async () => (++changes <= retries ? "retry" : undefined) });
  /** @returns the number of changes reported so far */
  async function poll(times: number, afterMs = pollIntervalMs): Promise<number> {
    for (let n = 0; n < times; n++) {
      await clock.advance(afterMs);
      // The next poll is scheduled when this one has finished.
      while (clock.pendingTimers === 0) await clock.yield();
    }
    return changes;
  }
  return { path, clock, watcher, poll };
}

test("a change is reported once, when two polls in a row agree", async (t) => {
  const { path, poll } = await watchFile(t);
  assert.equal(await poll(3), 0);
  await writeFile(path, "partial");
  assert.equal(await poll(1), 0);
  await writeFile(path, "partial, and now complete");
  assert.equal(await poll(1), 0);
  assert.equal(await poll(1), 1);
  assert.equal(await poll(3), 1);
});

test("only the poll that confirms a change comes early", async (t) => {
  const { path, clock, poll } = await watchFile(t);
  const after = t.mock.method(clock, "after");
  await poll(1);
  await writeFile(path, "changed");
  assert.equal(await poll(1), 0);
  assert.equal(await poll(1, settleMsMax), 1);
  const pausesMs = after.mock.calls.map((call) => call.arguments[0]);
  assert.deepEqual(pausesMs, [pollIntervalMs, settleMsMax, pollIntervalMs]);
});

test("chmod is a change, so that an unreadable file is read again", async (t) => {
  const { path, poll } = await watchFile(t);
  await changeMode(path, 0o640);
  assert.equal(await poll(2), 1);
});

test("a replaced link and a removed file are changes", async (t) => {
  const { path, poll } = await watchFile(t);
  await writeFile(`${path}.target`, "new");
  await symlink(`${path}.target`, `${path}.link`);
  await rename(`${path}.link`, path);
  assert.equal(await poll(2), 1);
  await rm(`${path}.target`);
  assert.equal(await poll(2), 2);
});

test("a listener that asks for a retry is called at every poll until it succeeds", async (t) => {
  const { path, poll } = await watchFile(t, 2);
  await writeFile(path, "changed");
  assert.equal(await poll(6), 3);
});

test("a stopped watcher leaves no timer", async (t) => {
  const { clock, watcher, poll } = await watchFile(t);
  await poll(1);
  watcher.stop();
  assert.equal(clock.pendingTimers, 0);
});
