import assert from "node:assert/strict";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { ManualClock } from "../../platform/base/testing/manual-clock.ts";
import { changeMode } from "../../platform/reload/testing/change-mode.ts";
import { LogLines } from "../../platform/tls/testing/tls-port.ts";
import type { LimitsTable } from "../api/index.ts";
import { watchLimitsFile } from "./watch-limits-file.ts";

test("the limits file is read again after chmod alone, which may have made it readable", async (t) => {
  const directory = await mkdtemp(join(tmpdir(), "limits-"));
  t.after(() => rm(directory, { recursive: true }));
  const path = join(directory, "limits.yml");
  await writeFile(path, "default:\n  watches: 3\n");
  const clock = new ManualClock();
  const limits = await watchLimitsFile(path, { clock, logger: new LogLines() });
  t.after(() => limits.stop());
  const loaded: LimitsTable[] = [];
  limits.follow((table) => loaded.push(table));

  await changeMode(path, 0o640);
  for (let polls = 0; polls < 2; polls++) {
    await clock.advance(1_000);
    // The next poll is scheduled when this one has finished.
    while (clock.pendingTimers === 0) await clock.yield();
  }
  assert.deepEqual(
    loaded.map((table) => table.default.watches),
    [3],
  );
});
