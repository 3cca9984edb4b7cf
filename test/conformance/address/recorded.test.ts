import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { addressRecordingFile, askAppliance, recordedQuestions } from "./verdicts.ts";

test("addresses are parsed and compared as Go and upstream did", async () => {
  assert.equal(askAppliance(await recordedQuestions()), readFileSync(addressRecordingFile, "utf8"));
});
