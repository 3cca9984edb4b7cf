import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { test } from "node:test";
import { earlyNodeFlags, lateNodeFlags, nodeFlags } from "./node-flags.ts";

// The optimized code of `copyAll` depends on a callback that is garbage by the last call. Each copy moves its target
// out of V8's heap, and these allocations cause the collection that invalidates the code.
const script = `
const source = Buffer.allocUnsafe(64);
const allocate = (length) => Array.from({ length }, () => Buffer.alloc(64));
function copyAll(targets, callback) {
  let bytes = callback === undefined ? 0 : callback();
  for (let at = 0; at < targets.length; at++) bytes += source.copy(targets[at]);
  return bytes;
}
function optimize() {
  const callback = new Function("return 1");
  %PrepareFunctionForOptimization(copyAll);
  for (let round = 0; round < 100; round++) copyAll(allocate(20), callback);
  %OptimizeFunctionOnNextCall(copyAll);
  copyAll(allocate(3), callback);
}
const targets = allocate(1_500_000);
optimize();
console.log(copyAll(targets));`;

test("a garbage collection within Buffer.copy does not abort the process", () => {
  const args = [...nodeFlags, "--allow-natives-syntax", "-e", script];
  const { status, stdout, stderr } = spawnSync(process.execPath, args, { encoding: "utf8" });
  assert.deepEqual({ status, stdout }, { status: 0, stdout: "96000000\n" }, stderr.slice(0, 200));
});

test("the flags also prevent that if the process sets them itself", () => {
  const setting = `require("node:v8").setFlagsFromString("${lateNodeFlags.join(" ")}");`;
  const args = [...earlyNodeFlags, "--allow-natives-syntax", "-e", setting + script];
  const { status, stdout, stderr } = spawnSync(process.execPath, args, { encoding: "utf8" });
  assert.deepEqual({ status, stdout }, { status: 0, stdout: "96000000\n" }, stderr.slice(0, 200));
});
