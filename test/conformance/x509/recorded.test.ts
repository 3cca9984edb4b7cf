import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { findRejection, recordedChains, x509RecordingFile } from "./verdicts.ts";

test("the verifier accepts exactly the chains that Go accepted", () => {
  const signs = readFileSync(x509RecordingFile, "utf8").replaceAll("\n", "");
  const rejections = recordedChains().map(findRejection);
  assert.equal(signs.length, rejections.length);
  const differences = rejections.flatMap((rejection, at) =>
    (rejection === undefined) === (signs[at] === "+") ? [] : [`chain ${at}: ${rejection?.message ?? "accepted"}`],
  );
  assert.deepEqual(differences, []);
});
