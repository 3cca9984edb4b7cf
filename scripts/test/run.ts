// `run.ts quick|gate` runs a tier, and `run.ts files [--watch] [--coverage[=pattern]] [flag of Node] <pattern>...`
// some test files. See CONTRIBUTING.md.
import { globSync, mkdtempDisposableSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join, relative, resolve } from "node:path";
import { baseCommit, suitesWithChangedInputs } from "./changed-inputs.ts";
import { preparePackages } from "./packages.ts";
import { formatTotals } from "./progress.ts";
import { runFiles, runWithCoverage } from "./run-files.ts";
import { createFindings } from "./step-records.ts";
import { Steps, startLint } from "./steps.ts";
import { findTestFiles, type Tier, tierOf } from "./tiers.ts";
import { runOnChanges } from "./watch.ts";

const root = join(import.meta.dirname, "../..");
const packageSuite = "test/appliance";

const filesOf = (...tiers: Tier[]): string[] => findTestFiles(root).filter((path) => tiers.includes(tierOf(path)));

async function quick(steps: Steps): Promise<void> {
  const lint = startLint();
  await steps.run("quick tests", (tests) => runFiles(filesOf("quick"), { name: "quick", tests }));
  await steps.run("lint and types", lint);
}

/** What the gate has beyond the quick tier; `.ci/run` runs both. */
async function gate(steps: Steps): Promise<void> {
  const base = baseCommit(root, process.env.TEST_BASE);
  const suites = suitesWithChangedInputs(root, base);
  console.log(`slow suites with inputs changed since ${base}: ${suites.join(", ") || "none"}`);
  const joined = filesOf("full").filter((path) => suites.some((dir) => path.startsWith(`${dir}/`)));
  const scope = suites.includes(packageSuite) ? "all" : "smoke";
  using cache = mkdtempDisposableSync(join(tmpdir(), "etcd-packages-"));
  const testPackages = preparePackages(cache.path, scope);
  await steps.run("integration tests", (tests) => runFiles([...filesOf("gate"), ...joined], { name: "gate", tests }));
  await steps.run(`packages under systemd (${scope})`, testPackages);
}

/** Without a pattern, a unit test covers its directory, and any other test all sources. */
function findCoveredPatterns(flag: string, files: readonly string[]): string[] {
  if (flag !== "--coverage") return /^--coverage=(.+)/.exec(flag)?.slice(1) ?? [];
  return [...new Set(files.map((path) => `${path.startsWith("src/") ? dirname(path) : "src"}/**`))];
}

async function runSome(args: readonly string[]): Promise<boolean> {
  const flags = args.filter((arg) => arg.startsWith("--"));
  const files = new Set<string>();
  for (const pattern of args.filter((arg) => !flags.includes(arg))) {
    const matches = globSync(pattern, { cwd: root }).filter((path) => path.endsWith(".test.ts"));
    if (matches.length === 0) {
      console.error(`Cannot run ${pattern}: no file matches; expected a path that ends in .test.ts`);
      return false;
    }
    for (const path of matches.sort()) files.add(relative(root, resolve(root, path)));
  }
  const selected = files.size > 0 ? [...files] : filesOf("quick");
  const nodeFlags = flags.filter((flag) => !/^--(watch|coverage(=.+)?)$/.test(flag));
  const covered = flags.flatMap((flag) => findCoveredPatterns(flag, selected));
  const run = async (): Promise<boolean> => {
    const included = covered.map((pattern) => `--test-coverage-include=${pattern}`);
    if (covered.length > 0) return runWithCoverage(selected, [...included, ...nodeFlags]);
    const { tests } = createFindings();
    const isPassed = await runFiles(selected, { flags: nodeFlags, name: "selected", isVerbose: true, tests });
    console.log(formatTotals(tests));
    return isPassed;
  };
  return flags.includes("--watch") ? runOnChanges(root, run) : run();
}

async function main([mode, ...args]: readonly string[]): Promise<boolean> {
  if (mode === "files") return runSome(args);
  const tier = new Map(Object.entries({ quick, gate })).get(mode ?? "");
  if (tier === undefined || args.length > 0) {
    console.error(`Cannot run ${[mode, ...args].join(" ")}: expected quick or gate, without other arguments`);
    return false;
  }
  const steps = new Steps();
  await tier(steps);
  return steps.report();
}

if (!(await main(process.argv.slice(2)))) process.exitCode = 1;
