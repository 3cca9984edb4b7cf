// `test-files.mjs <files at once> <timeout in ms> <file>...`: as `node --test`, which would sort the files by name.
import { join } from "node:path";
import { run } from "node:test";
import { spec } from "node:test/reporters";
import { pathToFileURL } from "node:url";

const [concurrency, timeout, ...files] = process.argv.slice(2);
const first = pathToFileURL(join(import.meta.dirname, "test-process.mjs"));
run({
  files,
  concurrency: Number(concurrency),
  timeout: Number(timeout),
  // All processors are busy, so threads that help to collect garbage would only add work.
  execArgv: ["--single-threaded-gc", `--import=${first}`, `--test-timeout=${timeout}`],
})
  // The report has them at its end only, which a run that is stopped does not reach.
  .on("test:fail", ({ name, details }) => {
    if (details.error.cause !== undefined) console.error(`${name}:`, details.error.cause);
  })
  .on("test:summary", ({ success }) => {
    if (!success) process.exitCode = 1;
  })
  .compose(spec)
  .pipe(process.stdout);
