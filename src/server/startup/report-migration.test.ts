import assert from "node:assert/strict";
import { test } from "node:test";
import { humanBytes } from "../../platform/base/index.ts";
import { ManualClock } from "../../platform/base/testing/manual-clock.ts";
import { reportMigration } from "./report-migration.ts";

function setUp() {
  const clock = new ManualClock();
  const logged: unknown[] = [];
  const statuses: (readonly [text: string, extendMs: number])[] = [];
  const report = reportMigration({
    clock,
    logger: { info: (_message, fields) => void logged.push(fields?.progress) },
    notify: { progress: (text, extendMs) => void statuses.push([text, extendMs]) },
  });
  return { clock, logged, statuses, report };
}

test("progress is logged at once, then every two seconds, and at the end", async () => {
  const { clock, logged, report } = setUp();
  report({ doneBytes: 1_000, totalBytes: undefined });
  await clock.advance(1_999);
  report({ doneBytes: 9_000, totalBytes: undefined });
  await clock.advance(1);
  for (const doneBytes of [2_000, 3_000, 9_000]) report({ doneBytes, totalBytes: 9_000 });
  const [one, two, all] = [1_000, 2_000, 9_000].map((bytes) => humanBytes(bytes));
  assert.deepEqual(logged, [`${one} measured`, `${two} of ${all} converted`, `${all} of ${all} converted`]);
});

test("each report is systemd's status, and extends the start timeout", () => {
  const { statuses, report } = setUp();
  report({ doneBytes: 1_000, totalBytes: undefined });
  assert.deepEqual(statuses, [[`migrating the data to format 3: ${humanBytes(1_000)} measured`, 30 * 60_000]]);
});
