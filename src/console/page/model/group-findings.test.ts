import assert from "node:assert/strict";
import { test } from "node:test";
import { groupFindings } from "./group-findings.ts";

test("a finding of several members appears once, with a line for each different text", () => {
  const slow = { severity: "warning", code: "wal-fsync-slow", remedy: "use an SSD" } as const;
  const groups = groupFindings([
    { ...slow, about: "m1", text: "64 ms" },
    { severity: "warning", code: "voters-even", about: "cluster", text: "4 voters" },
    { ...slow, about: "m2", text: "32 ms" },
    { ...slow, about: "m3", text: "64 ms" },
  ]);
  assert.deepEqual(
    groups.map(({ lines }) => lines.map(({ abouts, text }) => `${abouts}: ${text}`)),
    [["m1,m3: 64 ms", "m2: 32 ms"], ["cluster: 4 voters"]],
  );
});
