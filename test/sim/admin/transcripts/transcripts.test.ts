// The guided commands print and do what release 1.3 did.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { commands, recordingOf, transcribe } from "./transcribe.ts";

for (const command of commands) {
  test(`${command} prints and does what it did in release 1.3`, async () => {
    assert.equal(await transcribe(command), readFileSync(recordingOf(command), "utf8"));
  });
}
