import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { test } from "node:test";

/** Exit code and output of a process that runs the program in this expression. */
function run(program: string): { status: number | null; stderr: string } {
  const url = new URL("./run-to-end.ts", import.meta.url);
  const script = `import { runToEnd } from ${JSON.stringify(url)};
    runToEnd(${program}, (exitCode) => { process.exitCode = exitCode; });`;
  const args = ["--input-type=module", "--eval", script];
  const { status, stderr } = spawnSync(process.execPath, args, { encoding: "utf8" });
  return { status, stderr };
}

test("a program exits with its own exit code", () => {
  assert.deepEqual(run("Promise.resolve(0)"), { status: 0, stderr: "" });
  assert.deepEqual(run("Promise.resolve(5)"), { status: 5, stderr: "" });
});

test("a program fails if the event loop drains before it finishes", () => {
  for (const program of ["new Promise(() => {})", "new Promise((resolve) => setTimeout(resolve, 9, 0).unref())"]) {
    const { status, stderr } = run(program);
    assert.equal(status, 1);
    assert.match(stderr, /^Error: the command exited before it completed/);
  }
});
