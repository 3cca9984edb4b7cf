// npm run mixed-versions -- [--suite <part of a name>] [version ...]
//
// Runs test files with each version of upstream etcd, which is built first. test/upstream-files.ts selects the files.
// Exit 1 if a test failed.
import { join } from "node:path";
import { parseArgs } from "node:util";
import { runFiles } from "./test/run-files.ts";
import { Steps } from "./test/steps.ts";
import { findUpstreamFiles, newerVersions, prepareUpstream } from "./test/upstream-files.ts";

const root = join(import.meta.dirname, "..");

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { suite: { type: "string", default: "" } },
});

const runs = (positionals.length > 0 ? positionals : newerVersions)
  .map((version) => ({
    version,
    files: findUpstreamFiles(root, version).filter((path) => path.includes(values.suite)),
  }))
  .filter(({ files }) => files.length > 0);
if (runs.length === 0) throw new Error(`Cannot run --suite ${values.suite}: no such test file`);

const steps = new Steps();
for (const { version, files } of runs) {
  await steps.run(`with upstream ${version}`, (tests) => runFiles(files, { env: prepareUpstream(version), tests }));
}
if (!steps.report()) process.exitCode = 1;
