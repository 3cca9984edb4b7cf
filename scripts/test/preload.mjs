// Loaded first in the process of each test file. All of them share the bytecode of sources and tests, which saves
// almost half of the CPU time of a unit test. At exit, the file's duration and CPU time are appended to the file that
// TEST_COSTS names.
import { appendFileSync, readFileSync } from "node:fs";
import { enableCompileCache } from "node:module";
import { join, relative } from "node:path";

const root = join(import.meta.dirname, "../..");
const [, file = ""] = process.argv;
const { TEST_COSTS: costs, TEST_COMPILE_CACHE: compileCache } = process.env;

/** Linux counts in hundredths of a second, on every machine that Node runs on. */
const clockTickMs = 10;

/** Of this process and all its children that have exited. */
function cpuMs() {
  const fields = readFileSync("/proc/self/stat", "utf8")
    .replace(/^.*\) /s, "")
    .split(" ");
  const ticks = fields.slice(11, 15).reduce((sum, field) => sum + Number(field), 0);
  return ticks * clockTickMs;
}

// Programs that a test starts load this file too if they are given its options.
if (file.endsWith(".test.ts")) {
  // Also for sources that the test starts: stripping their types takes longer than most of them run.
  if (compileCache !== undefined) {
    process.env.NODE_COMPILE_CACHE = compileCache;
    enableCompileCache(compileCache);
  }
  process.on("exit", () => {
    const cost = { file: relative(root, file), ms: performance.now(), cpuMs: cpuMs() };
    appendFileSync(costs, `${JSON.stringify(cost)}\n`);
  });
}
