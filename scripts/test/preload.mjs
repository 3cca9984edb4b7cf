// Loaded first in the process of each test file. All of them share the bytecode of sources and tests, which saves
// almost half of the CPU time of a unit test.
import { enableCompileCache } from "node:module";

const [, file = ""] = process.argv;
const { TEST_COMPILE_CACHE: compileCache } = process.env;

// Programs that a test starts load this file too if they are given its options.
if (file.endsWith(".test.ts") && compileCache !== undefined) {
  // Also for sources that the test starts: stripping their types takes longer than most of them run.
  process.env.NODE_COMPILE_CACHE = compileCache;
  enableCompileCache(compileCache);
}
