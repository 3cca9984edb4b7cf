import assert from "node:assert/strict";
import { test } from "node:test";
import { estimateAgesMs } from "./file-ages.ts";

const hourMs = 3_600_000;

test("while a clock is wrong and afterwards, no file is removed early, and all are removed in the end", () => {
  for (const stepMs of [hourMs, 24 * hourMs, 168 * hourMs]) {
    for (const errorMs of [0, 5, -5, 100, -100, 100_000, -100_000].map((hours) => hours * hourMs)) {
      for (const wrongSteps of [1, 3, 20]) {
        let files: { step: number; atMs: number }[] = [];
        for (let step = 0; step < 80; step++) {
          const atMs = step * stepMs + (step >= 20 && step < 20 + wrongSteps ? errorMs : 0);
          const agesMs = estimateAgesMs(
            atMs,
            files.map((file) => file.atMs),
          );
          files = [{ step, atMs }, ...files.filter((_, at) => agesMs[at]! <= 7 * stepMs)];
          const context = JSON.stringify({ stepMs, errorMs, wrongSteps, step });
          if (step >= 7) assert.equal(files[7]?.step, step - 7, context);
          if (errorMs === 0 || step === 79) assert.ok(files.length <= 8, context);
        }
      }
    }
  }
});
