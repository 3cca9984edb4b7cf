// npm run test:explore -- [--minutes 240] [step ...]
//
// Searches for failures that the fixed seeds of the tiers do not reach. Each round prints the command that repeats it.
import { randomInt } from "node:crypto";
import { mkdtempDisposableSync } from "node:fs";
import { availableParallelism, tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { allMutants } from "../test/sim/mutants/all.ts";
import { CommitRecords, type explorationSteps } from "./test/commit-records.ts";
import { removeUnlistedVariables } from "./test/inputs.ts";
import { runRecorded } from "./test/recorded-steps.ts";
import { runFiles } from "./test/run-files.ts";
import { checkStepNames, reportResults, succeeds } from "./test/steps.ts";
import { findTestFiles } from "./test/tiers.ts";
import { runWithin, type Search } from "./test/time-budget.ts";
import { isExplored } from "./test/weight.ts";

type Round = () => Promise<boolean>;

const root = join(import.meta.dirname, "..");
const newSeed = (): string => `${randomInt(2 ** 30)}`;

function runTask(task: string, args: readonly string[]): Promise<boolean> {
  console.log(`npm run ${task} -- ${args.map((arg) => (arg.includes(" ") ? JSON.stringify(arg) : arg)).join(" ")}`);
  return succeeds(process.execPath, ["scripts/run.mjs", task, ...args]);
}

function* repeat(rounds: readonly Round[]): Iterable<Round> {
  for (;;) yield* rounds;
}

/** Takes the items in random groups, so that a small budget does not always leave out the same ones. */
function* inGroups(items: readonly string[], run: (group: string[]) => Promise<boolean>): Iterable<Round> {
  const left = [...items];
  while (left.length > 0) {
    const length = Math.min(left.length, 3 * availableParallelism());
    const group = Array.from({ length }, () => left.splice(randomInt(left.length), 1)[0]!);
    console.log(`${left.length} of ${items.length} remain after this round`);
    yield () => run(group);
  }
}

/** A simulation has one thread, so each core runs one. */
function simulate(task: string, args: readonly string[]): Round {
  const run = () => runTask(task, ["--seed", newSeed(), ...args]);
  return async () => (await Promise.all(Array.from({ length: availableParallelism() }, run))).every(Boolean);
}

function runWithNewSeed(files: readonly string[]): Promise<boolean> {
  const env = { TEST_SEED: newSeed(), TEST_TIER: "explore" };
  console.log(`TEST_SEED=${env.TEST_SEED} TEST_TIER=explore npm test -- ${files.join(" ")}`);
  return runFiles(files, { env });
}

const clusterRuns = ["--minutes", "0.5", "--runs", "10"];
const simulations = [
  simulate("sim", clusterRuns),
  simulate("sim", [...clusterRuns, "--damage"]),
  simulate("sim", [...clusterRuns, "--disaster"]),
  simulate("sim", [...clusterRuns, "--proxies"]),
  simulate("sim", ["--runs", "200", "--forwarding"]),
  simulate("sim", ["--runs", "20", "--admin"]),
  simulate("sim:replicas", ["--minutes", "0.25"]),
];
const seededFiles = (): string[] => findTestFiles(root).filter((path) => isExplored(root, path));
const mutantNames = allMutants.map(({ name }) => name);

const searches: Readonly<Record<(typeof explorationSteps)[number], Search>> = {
  mutants: { share: 1, rounds: () => inGroups(mutantNames, (names) => runTask("sim:mutants", names)) },
  seeds: { share: 1.5, rounds: () => inGroups(seededFiles(), runWithNewSeed) },
  // Twenty runs include every scenario.
  robustness: { share: 0.5, rounds: () => repeat([() => runTask("robustness", ["--runs", "20"])]) },
  // Caches and the WAL must fill in its first quarter, or else it reports growth.
  soak: { share: 3, minutesMin: 60, rounds: (minutes) => [() => runTask("soak", ["--minutes", minutes.toFixed(0)])] },
  simulations: { share: 6, rounds: () => repeat(simulations) },
};

async function main(): Promise<boolean> {
  const options = { minutes: { type: "string", default: "240" } } as const;
  const { values, positionals } = parseArgs({ options, allowPositionals: true });
  const minutes = Number(values.minutes);
  if (!(minutes > 0 && Number.isFinite(minutes))) {
    throw new Error(`Cannot use --minutes ${values.minutes}; expected a positive number`);
  }
  checkStepNames(positionals, Object.keys(searches));
  const selected = Object.entries(searches).filter(([name]) => positionals.length === 0 || positionals.includes(name));
  removeUnlistedVariables(process.env);
  using scratch = mkdtempDisposableSync(join(tmpdir(), "etcd-exploration-"));
  const commit = new CommitRecords(root, scratch.path);
  console.log(`commit ${commit.label}: ${commit.describe()}`);
  const records = commit.openExploration();
  const run = (name: string, step: Round) =>
    runRecorded({ [name]: step }, { records, selected: [name], isUnchanged: commit.isUnchanged });
  await runWithin(new Map(selected), { minutes, steps: { run }, nowMs: () => performance.now() });
  return reportResults(selected.map(([name]) => ({ name, ...records.read(name).at(-1)! })));
}

if (!(await main().catch((error: Error) => console.error(error.message)))) process.exitCode = 1;
