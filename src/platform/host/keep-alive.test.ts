import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { test } from "node:test";

test("the process waits for a timer of the clock during the work, and exits afterwards", () => {
  const script = `
    import { keepAliveDuring, RealClock } from ${JSON.stringify(new URL("index.ts", import.meta.url))};
    const fired = new Promise((resolve) => new RealClock().after(100, resolve));
    void keepAliveDuring(fired).then(() => console.log("fired"));
  `;
  const args = ["--input-type=module", "--eval", script];
  const { status, stdout } = spawnSync(process.execPath, args, { encoding: "utf8", timeout: 60_000 });
  assert.deepEqual({ status, stdout }, { status: 0, stdout: "fired\n" });
});
