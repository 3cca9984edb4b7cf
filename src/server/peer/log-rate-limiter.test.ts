import assert from "node:assert/strict";
import { test } from "node:test";
import type { LogFields } from "../../platform/base/index.ts";
import { ManualClock } from "../../platform/base/testing/manual-clock.ts";
import { PeerLogLimiter } from "./http/server.ts";
import { logIntervalMs, logSubjectsMax } from "./limits.ts";

function recorded() {
  const lines: (readonly [string, LogFields | undefined])[] = [];
  const clock = new ManualClock();
  const warn = (message: string, fields?: LogFields) => lines.push([message, fields]);
  const logger = { debug() {}, info: warn, warn, error() {} };
  return { lines, clock, logLimiter: new PeerLogLimiter({ clock, logger }) };
}

test("a cause is logged once per interval, with the number of suppressed lines", async () => {
  const { lines, clock, logLimiter } = recorded();
  for (let i = 0; i < 5; i++) logLimiter.warn("refused", "member 1", { i });
  logLimiter.warn("refused", "member 2", { i: 9 });
  await clock.advance(logIntervalMs);
  logLimiter.warn("refused", "member 1", { i: 5 });
  logLimiter.info("noticed", "member 1", {});
  assert.deepEqual(lines, [
    ["refused", { i: 0 }],
    ["refused", { i: 9 }],
    ["refused", { i: 5, "held-back": 4 }],
    ["noticed", {}],
  ]);
});

test("any number of causes does not fill the memory", () => {
  const { lines, logLimiter } = recorded();
  for (let i = 0; i < 2 * logSubjectsMax; i++) logLimiter.warn("refused", `member ${i}`, {});
  logLimiter.warn("refused", `member ${2 * logSubjectsMax - 1}`, {});
  assert.equal(lines.length, 2 * logSubjectsMax);
  logLimiter.warn("refused", "member 0", {});
  assert.equal(lines.length, 2 * logSubjectsMax + 1);
});
