// `test-files.mjs <files at once> <timeout in ms> <file>...`: as `node --test`, which would sort the files by name.
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { run } from "node:test";
import { spec } from "node:test/reporters";
import { pathToFileURL } from "node:url";
import { bytecodeFolder } from "./test-process.mjs";

const [concurrency, timeout, ...files] = process.argv.slice(2);
const first = pathToFileURL(join(import.meta.dirname, "test-process.mjs"));
const flags = [
  // All processors are busy, so threads that help to collect garbage would only add work.
  "--single-threaded-gc",
  // Otherwise Node parses its bundled root certificates in every process that loads TLS.
  "--use-openssl-ca",
];
spawnSync(process.execPath, [...flags, join(import.meta.dirname, "test-cache.mjs"), ...files], {
  env: { ...process.env, NODE_COMPILE_CACHE: bytecodeFolder },
  stdio: "inherit",
});
run({
  files,
  concurrency: Number(concurrency),
  timeout: Number(timeout),
  execArgv: [...flags, `--import=${first}`, `--test-timeout=${timeout}`],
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
