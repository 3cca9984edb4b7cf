import assert from "node:assert/strict";
import { test } from "node:test";
import { pollUntil } from "./poll.ts";
import { WaitNotes, withWaitNotes } from "./waiting.ts";

test("a wait is reported after a few seconds, and again only when its reason changes", (t) => {
  t.mock.timers.enable({ apis: ["setInterval"] });
  const lines: string[] = [];
  const notes = withWaitNotes(
    (line) => lines.push(line),
    () => new WaitNotes("m2"),
  );
  t.mock.timers.tick(2_999);
  assert.deepEqual(lines, []);
  for (const reason of ["m2 is down", "m2 is down", "m2 is 900 entries behind", "m2 is 700 entries behind"]) {
    notes.reason = reason;
    t.mock.timers.tick(3_000);
  }
  notes.end();
  notes.reason = "over";
  t.mock.timers.tick(3_000);
  assert.deepEqual(lines, ["waiting for m2: m2 is down", "waiting for m2: m2 is 900 entries behind"]);
});

test("polling reports its last error, also while a poll hangs", async (t) => {
  t.mock.timers.enable({ apis: ["setInterval"] });
  const lines: string[] = [];
  let polls = 0;
  const poll = async () => {
    if (polls++ === 0) throw new Error("connection refused");
    t.mock.timers.tick(3_000);
    return true;
  };
  await withWaitNotes(
    (line) => lines.push(line),
    () => pollUntil({ what: "m2", timeoutMs: 60_000, poll }),
  );
  assert.deepEqual(lines, ["waiting for m2: connection refused"]);
});
