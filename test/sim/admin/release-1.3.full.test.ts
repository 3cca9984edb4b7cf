import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { describeFailure } from "../cluster/report.ts";
import { AdminRun } from "./admin-run.ts";
import { loadRelease } from "./release-1.3.ts";
import { commands, recordingOf, transcribe } from "./transcripts/transcribe.ts";

const formerProgram = await loadRelease();

for (const scenario of commands) {
  test(`release 1.3 produces the transcript of ${scenario}`, async () => {
    assert.equal(await transcribe(scenario, formerProgram), readFileSync(recordingOf(scenario), "utf8"));
  });

  test(`${scenario} resumes what release 1.3 began, wherever that was interrupted`, async (t) => {
    // One seed is one cluster. Release 1.3 is killed at each of its points in turn, until it completes.
    const seed = 2;
    for (let point = 1; ; point++) {
      const report = await new AdminRun({ seed, scenario, former: { program: formerProgram, point } }).run();
      assert.equal(report.failure, undefined, `point ${point}: ${describeFailure(report)}`);
      if (report.faults.has("resumed after the former release")) continue;
      assert.ok(point > 3, "the command has hardly any effect");
      return t.diagnostic(`${point - 1} points`);
    }
  });
}
