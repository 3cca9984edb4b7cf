// The guided commands print and do what is recorded. With REWRITE_DOCS=1, the recordings are written instead.
import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { test } from "node:test";
import { commands, recordingOf, transcribe } from "./transcribe.ts";

for (const command of commands) {
  test(`${command} prints and does what is recorded`, async () => {
    const transcript = await transcribe(command);
    if (process.env.REWRITE_DOCS) writeFileSync(recordingOf(command), transcript);
    assert.equal(transcript, readFileSync(recordingOf(command), "utf8"));
  });
}
