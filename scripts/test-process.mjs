// Loaded first in the process of each test file: `run.mjs` passes it to Node. Bytecode of the sources and tests is shared by all of them,
// which saves almost half of the processor time of a unit test. At the end, a line in $TEST_COSTS says what the file has cost.
//
// Node's test runner follows every promise, to know which test an error belongs to that nobody has handled. That takes up to a third of the
// processor time of a test, so promises are left out. Such an error is printed with its stack, and fails the file instead of the test, which
// may never end for lack of what has failed: so the process ends soon.
import hooks from "node:async_hooks";
import { appendFileSync, readFileSync } from "node:fs";
import { enableCompileCache } from "node:module";
import { join, relative } from "node:path";

const root = join(import.meta.dirname, "..");
export const bytecodeFolder = join(root, "node_modules/.cache/test-bytecode");
const [, file = ""] = process.argv;
const { TEST_COSTS: costs } = process.env;

/** Linux counts in hundredths of a second, on every machine that Node runs on. */
const clockTickMs = 10;

/** Of this process and all that it has started and seen end, in ms. */
function processorMs() {
  const fields = readFileSync("/proc/self/stat", "utf8")
    .replace(/^.*\) /s, "")
    .split(" ");
  const ticks = fields.slice(11, 15).reduce((sum, field) => sum + Number(field), 0);
  return ticks * clockTickMs;
}

/** Other tests of the file may still end, and what they have started. */
const endAfterErrorMs = 60_000;

function reportUnhandled(error) {
  console.error("Nobody has handled:", error);
  setTimeout(() => process.exit(1), endAfterErrorMs).unref();
}

function followNoPromises() {
  const { createHook } = hooks;
  hooks.createHook = (callbacks) => {
    // The runner adds listeners of its own next, which fail the file.
    for (const event of ["uncaughtException", "unhandledRejection"])
      process.on(event, reportUnhandled);
    return createHook({ ...callbacks, trackPromises: false });
  };
}

// Programs that a test starts load this file too if they are given its options.
if (file.endsWith(".test.ts")) {
  followNoPromises();
  // Also for sources that the test starts: to strip their types anew takes longer than most of them run.
  process.env.NODE_COMPILE_CACHE = bytecodeFolder;
  enableCompileCache(process.env.NODE_COMPILE_CACHE);
  process.on("exit", () => {
    if (costs === undefined) return;
    const cost = { file: relative(root, file), ms: performance.now(), processorMs: processorMs() };
    appendFileSync(costs, `${JSON.stringify(cost)}\n`);
  });
}
