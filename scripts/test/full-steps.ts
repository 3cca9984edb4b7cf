// The steps of the full tier. Each can run alone, and together they run every test file.
import { globSync } from "node:fs";
import { join } from "node:path";
import { type PackageScope, preparePackages } from "./packages.ts";
import type { NamedSteps } from "./recorded-steps.ts";
import { runFiles } from "./run-files.ts";
import type { TestNames } from "./step-records.ts";
import { lint, succeeds } from "./steps.ts";
import { findTestFiles, tierOf } from "./tiers.ts";
import { findUpstreamFiles, newerVersions, prepareUpstream } from "./upstream-files.ts";

const root = join(import.meta.dirname, "../..");

type FileStep = "units" | "clients" | "operations" | "server" | "timing" | "network";

function findStep(path: string): FileStep {
  if (path.startsWith("test/network/")) return "network";
  if (tierOf(path) === "timing") return "timing";
  if (/^(src|scripts|bench|test\/sim)\//.test(path)) return "units";
  if (/^test\/(client|examples|programs|proxy)\//.test(path)) return "clients";
  return /^test\/(admin|bin|console|faults|lifecycle|manual)\//.test(path) ? "operations" : "server";
}

function fileStep(step: FileStep): NamedSteps[string] {
  const files = findTestFiles(root).filter((path) => findStep(path) === step);
  return (tests) => runFiles(files, { tests });
}

/** No other step builds the real packages for arm64, so a fault in them would show only in `npm run release`. */
async function testArm64(outDir: string): Promise<boolean> {
  const flags = ["--arch", "arm64", "--compression", "none", "--out", outDir];
  if (!(await succeeds(process.execPath, ["scripts/run.mjs", "package", ...flags]))) return false;
  const [deb] = globSync("*.deb", { cwd: outDir });
  return succeeds(join(root, "scripts/test-arm64"), [join(outDir, deb!)]);
}

/** @param cache a directory for the packages, which several steps share */
export function listFullSteps(cache: string): NamedSteps {
  const packageStep = (scope: PackageScope) => () => preparePackages(cache, scope)();
  const upstreamSteps = newerVersions.map((version) => [
    `upstream-${version.replace(/\.\d+$/, "")}`,
    (tests: TestNames) => runFiles(findUpstreamFiles(root, version), { env: prepareUpstream(version), tests }),
  ]);
  return {
    lint,
    units: fileStep("units"),
    clients: fileStep("clients"),
    operations: fileStep("operations"),
    server: fileStep("server"),
    timing: fileStep("timing"),
    network: fileStep("network"),
    ...Object.fromEntries(upstreamSteps),
    packages: packageStep("all"),
    layouts: packageStep("extended"),
    ansible: packageStep("ansible"),
    upgrade: packageStep("release"),
    arm64: () => testArm64(join(cache, "arm64")),
    "new-machine": () => succeeds(join(root, "scripts/test-new-machine"), []),
  };
}
