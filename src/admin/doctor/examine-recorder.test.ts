import assert from "node:assert/strict";
import { test } from "node:test";
import { temporaryDirectory } from "../../../test/support/temporary-directory.ts";
import { writeClusterState, writeRecorderState } from "../backup/state-files.ts";
import { examineRecorder } from "./examine-recorder.ts";

const atMs = Date.parse("2030-06-15T12:00:00Z");
const current = { isStopped: false, currentAtMs: atMs, currentAtUptimeMs: 1_000_000, revision: 7 };

async function examine(path: string, { clockMs = 3_000, uptimeMs = clockMs }: { clockMs?: number; uptimeMs?: number }) {
  const time = { now: new Date(atMs + clockMs), nowUptimeMs: current.currentAtUptimeMs + uptimeMs };
  return (await examineRecorder({ path }, time)).map(({ severity, text }) => `${severity}: ${text}`).join("\n");
}

test("a recorder is reported if it is expected and missing, stopped, or cannot copy", async (t) => {
  const path = await temporaryDirectory(t);
  assert.equal(await examine(path, {}), "");
  await writeClusterState(path, { configured: [], backup: "", historySinceMs: 0, isContinuous: true });
  assert.match(await examine(path, {}), /^warning: .* is not running$/);
  await writeRecorderState(path, { ...current, isStopped: true });
  assert.match(await examine(path, {}), /^warning: .* is not running$/);
  await writeRecorderState(path, { ...current, copyFailure: "denied" });
  assert.match(await examine(path, {}), /^fine: .*\nwarning: .* not copied elsewhere: denied$/);
});

test("the lag grows when the recorder is silent, but not when the clock jumps", async (t) => {
  const path = await temporaryDirectory(t);
  await writeRecorderState(path, { ...current, failure: "no leader" });
  const fine = "fine: changes are recorded up to revision 7, as of 3 s ago";
  const behind = "warning: the changes of the last 90 s may not be recorded: no leader";
  assert.equal(await examine(path, {}), fine);
  assert.equal(await examine(path, { clockMs: 90_000 }), behind);
  assert.equal(await examine(path, { clockMs: 1e10, uptimeMs: 3_000 }), fine);
  assert.equal(await examine(path, { clockMs: -1e10, uptimeMs: 90_000 }), behind);
  assert.equal(await examine(path, { clockMs: 90_000, uptimeMs: -900_000 }), behind, "after a reboot");
});
