// Runs those tests of the previous release that have since lost or changed a line, unchanged, against this tree's
// programs and packages. A change can rewrite its own tests, but not those.
import { execFile, execFileSync } from "node:child_process";
import { copyFileSync, rmSync, symlinkSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { applianceVersion } from "../../src/platform/base/version.ts";
import { differences } from "../../test/previous-release/differences.ts";
import { previousReleaseCommit } from "../upstream/build-release.ts";
import type { OtherSuite } from "./cached-checks.ts";
import { applyDifferences, type Outcome, parseSections } from "./differences.ts";
import { keptDirectory } from "./packages.ts";
import { addTestNames, type TestNames } from "./step-records.ts";
import { succeeds } from "./steps.ts";
import { findTestFiles } from "./tiers.ts";
import { listTestCode, needsBuild } from "./weight.ts";

const root = join(import.meta.dirname, "../..");
const sections = "test/appliance/sections";

/**
 * Most tests start the build in APPLIANCE_TEST_BUILD. Some start a program's source, or call etcdctl in their own
 * process and observe its durable changes. These paths become links to this tree's, so no old program is left to run.
 */
const programSources = ["src/bin", "src/admin/durable-changes.ts"];

/** These play the operator, who runs whichever commands a program prints. */
const operatorSource = "test/support/copy-files.ts";
const operatorScript = "test/appliance/machines";
/** It clears the machine between sections, and so has to know all that today's packages leave. */
const hostScript = "test/appliance/host";

/** It starts a program without the helpers by which `needsBuild` recognizes a test. */
const addedFiles = ["test/server/container/entry.test.ts"];
const omittedFiles = [
  // It starts only upstream's programs.
  "test/recordings/recordings.full.test.ts",
  // A changed dialog makes it leave a learner behind, whose random ID decides whether the next test fails.
  "test/console/page/cluster.full.test.ts",
];

/** The files of the previous release that have lost or changed a line. A file that has only grown tests no less. */
function listRewritten(): Set<string> {
  const args = ["diff", "--numstat", "--no-renames", previousReleaseCommit];
  const lines = execFileSync("git", args, { cwd: root, encoding: "utf8" }).split("\n");
  return new Set(lines.flatMap((line) => /^\d+\t[1-9]\d*\t(.*)/.exec(line)?.[1] ?? []));
}

/** A running cluster is upgraded from the previous release only. */
function buildsOlderRelease(tree: string, file: string): boolean {
  return listTestCode(tree, file).some(({ text }) => /\b(buildRelease|loadRelease)\(/.test(text));
}

/** The tree is a clone because a build embeds its commit. */
function checkOut(tree: string): void {
  execFileSync("git", ["clone", "--quiet", "--shared", "--no-checkout", root, tree]);
  execFileSync("git", ["checkout", "--quiet", previousReleaseCommit], { cwd: tree });
}

/**
 * The tier fails if a test is skipped in every step. An old test must not count for today's test of the same name, and
 * those that need a newer upstream run in no other step.
 */
function judge<Result extends Outcome>(outcome: Result): Result {
  const result = applyDifferences(outcome, differences);
  const label = (names: readonly string[]): string[] => names.map((name) => `${previousReleaseCommit}:${name}`);
  return { ...result, tests: { ran: label(result.tests.ran), skipped: [], failed: label(result.tests.failed) } };
}

/** @throws {Error} If a listed difference names a file that does not run. */
export function preparePreviousSuite(tree: string, base: string): OtherSuite {
  checkOut(tree);
  // This installs the old dependencies. The old build must not be found.
  execFileSync(process.execPath, ["scripts/run.mjs", "build"], { cwd: tree, stdio: ["ignore", "ignore", "inherit"] });
  rmSync(join(tree, "dist"), { recursive: true });
  // Tests expect the programs to report the version in this file.
  execFileSync("npm", ["pkg", "set", `version=${applianceVersion}`], { cwd: tree });
  const rewritten = listRewritten();
  const files = findTestFiles(tree)
    .filter((file) => rewritten.has(file) && !buildsOlderRelease(tree, file))
    .filter((file) => addedFiles.includes(file) || (needsBuild(tree, [file]) && !omittedFiles.includes(file)));
  const unknown = differences.find(({ file }) => file !== sections && !files.includes(file));
  if (unknown !== undefined) throw new Error(`Cannot check the difference in ${unknown.file}: no such test file runs`);
  for (const path of [...programSources, operatorSource]) {
    rmSync(join(tree, path), { recursive: true });
    symlinkSync(join(base, path), join(tree, path));
  }
  return { files, judge, describe: (file) => [previousReleaseCommit, differences.filter((one) => one.file === file)] };
}

interface PackageRun {
  /** Created by the call. */
  readonly tree: string;
  /** The old script finds this tree's packages here, and so builds none. */
  readonly cache: string;
  readonly tests: TestNames;
}

export async function testPreviousPackages({ tree, cache, tests }: PackageRun): Promise<boolean> {
  const script = "scripts/test-appliance";
  const rewritten = [...listRewritten()].filter((path) => dirname(path) === sections);
  const parts = [0, 1].map((part) => rewritten.filter((_, at) => at % 2 === part)).filter(({ length }) => length > 0);
  if (parts.length === 0) return true;
  checkOut(tree);
  for (const path of [operatorScript, hostScript]) copyFileSync(join(root, path), join(tree, path));
  if (!(await succeeds(script, ["--cache", cache, "--keep", keptDirectory, "--prepare"]))) return false;
  if (!(await succeeds(script, ["--cache", cache, "--prepare"], { cwd: tree }))) return false;
  const runPart = (part: readonly string[]) =>
    new Promise<string>((resolve) => {
      const args = ["--cache", cache, ...part.flatMap((path) => ["--only", basename(path)])];
      execFile(script, args, { cwd: tree, maxBuffer: 1 << 26 }, (_, stdout, stderr) => resolve(stdout + stderr));
    });
  const outcome = parseSections(sections, await Promise.all(parts.map(runPart)));
  process.stdout.write(outcome.output);
  const result = judge(outcome);
  addTestNames(tests, result.tests);
  return result.isPassed;
}
