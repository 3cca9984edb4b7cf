import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { test } from "node:test";
import type { LogFields } from "../../base/index.ts";
import { ManualClock } from "../../base/testing/manual-clock.ts";
import { internalErrorReporter } from "./internal-errors.ts";
import { Metrics } from "./metrics.ts";

test("every internal error is counted, and a repeated one is logged once per interval", async () => {
  const clock = new ManualClock();
  const metrics = new Metrics().etcd;
  const lines: (LogFields | undefined)[] = [];
  const error = (_: string, fields?: LogFields) => void lines.push(fields);
  const logger = { debug() {}, info() {}, warn() {}, error };
  const report = internalErrorReporter({ clock, logger, metrics });
  const repeated = new Error("repeated");
  for (let n = 0; n < 3; n++) report(repeated, "/a");
  report(new Error("another"));
  await clock.advance(10_000);
  report(repeated, "/b");
  assert.equal(metrics.etcd_server_internal_errors_total.value, 5);
  assert.deepEqual(
    lines.map((line) => [line?.path, String(line?.error).split("\n")[0], line?.["held-back"]]),
    [
      ["/a", "Error: repeated", 0],
      [undefined, "Error: another", 0],
      ["/b", "Error: repeated", 2],
    ],
  );
});

test("a proxy process survives uncaught exceptions and unhandled rejections", () => {
  const program = `
    import { surviveUncaughtErrors } from "${import.meta.resolve("./internal-errors.ts")}";
    surviveUncaughtErrors((error) => console.log(error.message));
    setImmediate(() => { throw new Error("thrown"); });
    setImmediate(() => Promise.reject(new Error("rejected")));
  `;
  const { status, stdout } = spawnSync(process.execPath, ["--input-type=module", "-e", program]);
  assert.deepEqual([status, String(stdout)], [0, "thrown\nrejected\n"]);
});
