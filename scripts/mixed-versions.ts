// npm run mixed-versions -- [--suite <part of a name>] [version ...]
//
// Runs the test files that have the line `// @mixed-versions` with each version of upstream etcd, which is built first:
// see upstream-versions.ts. Debian's 3.4 is not among the versions, as all tests use it by default. Exit 1 if a test
// failed.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { runFiles } from "./test/run-files.ts";
import { Steps } from "./test/steps.ts";
import { findTestFiles } from "./test/tiers.ts";
import { buildUpstream } from "./upstream/build-upstream.ts";

const root = join(import.meta.dirname, "..");
const versionsDefault = ["3.5.35", "3.6.16", "3.7.4"];

/** The line that selects a test file. */
const tag = /^\/\/ @mixed-versions$/m;

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { suite: { type: "string", default: "" } },
});

const files = findTestFiles(root).filter(
  (path) => path.includes(values.suite) && tag.test(readFileSync(join(root, path), "utf8")),
);
if (files.length === 0) throw new Error(`Cannot run --suite ${values.suite}: no such test file`);

const steps = new Steps();
for (const version of positionals.length > 0 ? positionals : versionsDefault) {
  await steps.run(`with upstream ${version}`, () => {
    // Random tests have the size of the gate, as they run once for each version.
    const env = { ETCD_UPSTREAM: join(buildUpstream(version), "etcd"), TEST_TIER: "gate" };
    return runFiles(files, { env });
  });
}
if (!steps.report()) process.exitCode = 1;
