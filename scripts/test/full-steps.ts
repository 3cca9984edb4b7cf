// The steps of the full tier and of the package tier. Each can run alone, and together they run every test file.
import { globSync } from "node:fs";
import { join } from "node:path";
import { findCommit } from "../build/commit.ts";
import type { CachedChecks } from "./cached-checks.ts";
import { hashFiles } from "./inputs.ts";
import { keptDirectory, preparePackages } from "./packages.ts";
import { preparePreviousSuite, testPreviousPackages } from "./previous-tests.ts";
import type { NamedSteps } from "./recorded-steps.ts";
import type { Findings } from "./step-records.ts";
import { startLint, succeeds } from "./steps.ts";
import { findTestFiles, tierOf } from "./tiers.ts";
import { findUpstreamFiles, newerVersions, prepareUpstream } from "./upstream-files.ts";

const root = join(import.meta.dirname, "../..");

/** The steps that test the packages, which form a tier of their own. All others are the product's full tier. */
export const packageSteps: readonly string[] = [
  ...["packages", "previous-packages", "layouts", "ansible"],
  ...["guide", "upgrade", "arm64", "new-machine"],
];

type FileStep = "files" | "timing" | "network";

function findStep(path: string): FileStep {
  if (path.startsWith("test/network/")) return "network";
  return tierOf(path) === "timing" ? "timing" : "files";
}

/** No other step builds the real packages for arm64, so a fault in them would show only in `npm run release`. */
async function testArm64(outDir: string): Promise<boolean> {
  const flags = ["--arch", "arm64", "--compression", "none", "--out", outDir];
  if (!(await succeeds(process.execPath, ["scripts/run.mjs", "package", ...flags]))) return false;
  const [deb] = globSync("*.deb", { cwd: outDir });
  return succeeds(join(root, "scripts/test-arm64"), [join(outDir, deb!)]);
}

/**
 * These steps need the tests of the packages, the pages that those read, and the pages at the root, without which no
 * package can be built. Only the steps `packages` and `guide` have the whole manual.
 */
const packageInputs =
  /^test\/appliance\/|^[^/]*\.md$|^docs\/how-to\/(ansible|repository|rebuild|root-password|standby|encrypt-disks)\.md$/;

/**
 * The tests for the versions between Debian's and the newest: the migration, and the comparison of a command that only
 * 3.5 has. Their other tests run nightly, in `npm run mixed-versions`.
 */
const middleVersionTests = ["test/server/cluster/rolling.full.test.ts", "test/bin/etcdutl/check-v2store.test.ts"];

/** The Debian root of each suite, as scripts/test-appliance names it. */
const roots = { extended: "extended-root.tar", ansible: "ansible-root.tar", release: "release-root.tar" };

interface StepDeps {
  /** A temporary directory for the packages, which several steps share. */
  readonly scratch: string;
  readonly checks: CachedChecks;
}

export function listFullSteps({ scratch, checks }: StepDeps): NamedSteps {
  const fileStep = (name: FileStep) => (findings: Findings) =>
    checks.runFiles(
      findTestFiles(root).filter((path) => findStep(path) === name),
      { name, findings },
    );
  const upstreamSteps = newerVersions.map((version) => {
    const name = `upstream-${version.replace(/\.\d+$/, "")}`;
    const listFiles = () => (version === newerVersions.at(-1) ? findUpstreamFiles(root, version) : middleVersionTests);
    const step = (findings: Findings) =>
      checks.runFiles(listFiles(), { name, env: prepareUpstream(version), findings });
    return [name, step];
  });
  const packageStep = (scope: keyof typeof roots) => (findings: Findings) => {
    const run = (cwd: string, env: NodeJS.ProcessEnv) => {
      const time = { SOURCE_DATE_EPOCH: `${findCommit(root)?.epoch}` };
      return preparePackages(join(scratch, "without-manual"), scope, { cwd, env: { ...env, ...time } })();
    };
    const describeOthers = () => hashFiles(keptDirectory, [roots[scope]]);
    return checks.runScript({ name: scope, inputs: packageInputs, describeOthers, run }, findings);
  };
  return {
    lint: () => startLint()(),
    files: fileStep("files"),
    timing: fileStep("timing"),
    network: fileStep("network"),
    ...Object.fromEntries(upstreamSteps),
    // Random tests have the size of the gate, as today's versions of them run at the full size.
    previous: (findings) =>
      checks.runOtherSuite({ name: "previous", env: { TEST_TIER: "gate" }, findings, prepare: preparePreviousSuite }),
    packages: () => preparePackages(join(scratch, "packages"), "all")(),
    "previous-packages": ({ tests }) =>
      testPreviousPackages({ tree: join(scratch, "previous"), cache: join(scratch, "packages"), tests }),
    layouts: packageStep("extended"),
    ansible: packageStep("ansible"),
    guide: () => preparePackages(join(scratch, "packages"), "guide")(),
    upgrade: packageStep("release"),
    arm64: () => testArm64(join(scratch, "arm64")),
    "new-machine": () => succeeds(join(root, "scripts/test-new-machine"), []),
  };
}
