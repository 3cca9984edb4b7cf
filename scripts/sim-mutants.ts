// `npm run sim:mutants [-- part of a name ...]`: mutation testing. Applies known bugs to the source, one at a time,
// and checks that the simulation detects each. Prints a table; exit 1 if one was not found within its runs.
import { spawn } from "node:child_process";
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { allMutants } from "../test/sim/mutants/all.ts";
import type { Mutant } from "../test/sim/mutants/mutant.ts";

const root = fileURLToPath(new URL("..", import.meta.url));
const workersMax = 2;
const minutesPerRun = 0.5;
/** The seed that last detected each mutant. It is tried first, and often still does. */
const lastSeedsFile = join(root, "dist/checks/mutant-seeds.json");
const lastSeeds: Record<string, string | undefined> = existsSync(lastSeedsFile)
  ? JSON.parse(readFileSync(lastSeedsFile, "utf8"))
  : {};

interface Verdict {
  readonly mutant: Mutant;
  /** The check that found it; undefined: none did. */
  readonly check: string | undefined;
  readonly seed: string | undefined;
  readonly seconds: number;
}

async function search(mutant: Mutant): Promise<Verdict> {
  const lastSeed = lastSeeds[mutant.name];
  const repeated = lastSeed === undefined ? undefined : await runSeeds(mutant, ["--seed", lastSeed, "--runs", "1"]);
  return repeated?.check === undefined ? runSeeds(mutant, ["--seed", "1", "--runs", `${mutant.seeds}`]) : repeated;
}

async function runSeeds(mutant: Mutant, seeds: readonly string[]): Promise<Verdict> {
  const startMs = Date.now();
  // Only seeds and simulated time limit a search, so its result is the same on a busy machine.
  const simulation =
    mutant.simulation === "replicas"
      ? ["test/sim/replicas/run.ts", "--minutes", "Infinity"]
      : ["test/sim/run.ts", "--until-failure", "--minutes", `${minutesPerRun}`];
  if (mutant.simulation === "proxies" || mutant.simulation === "forwarding") simulation.push(`--${mutant.simulation}`);
  if (mutant.simulation === "admin") simulation.push("--admin", "--scenario", mutant.scenario!);
  const program = mutant.script === undefined ? [...simulation, ...seeds] : ["--test-reporter=tap", mutant.script];
  const run = ["--import", "./test/sim/mutants/load-mutant.ts", ...program];
  const env = { ...process.env, MUTANT: mutant.name };
  const child = spawn(process.execPath, run, { cwd: root, env, stdio: ["ignore", "pipe", "pipe"] });
  let output = "";
  let stderr = "";
  child.stdout.on("data", (chunk) => {
    output += chunk;
  });
  child.stderr.on("data", (chunk) => {
    stderr += chunk;
  });
  await new Promise((resolve) => child.on("close", resolve));
  const found = output.match(/seed (\d+): (?:trace \w+ )?FAILED: (.*)/) ?? output.match(/^not ok (\d+) - (.*)/m);
  if (found === null && !/simulated hours|replicas agree|# fail 0/.test(output)) throw new Error(stderr);
  const seconds = (Date.now() - startMs) / 1_000;
  return { mutant, seed: found?.[1], check: found?.[2], seconds };
}

function row({ mutant, check = "NOT FOUND", seed, seconds }: Verdict): string {
  const where = seed === undefined ? `in ${mutant.seeds} runs` : `${mutant.script ? "test" : "seed"} ${seed}`;
  return `| ${mutant.name} | ${check} | ${where} | ${seconds.toFixed(0)} s |`;
}

const wanted = process.argv.slice(2);
const chosen = allMutants.filter(({ name }) => wanted.length === 0 || wanted.some((part) => name.includes(part)));
if (chosen.length === 0) throw new Error(`Cannot find a mutant whose name has ${wanted.join(" or ")}`);
const waiting = [...chosen];
const verdicts = new Map<Mutant, Verdict>();
const workers = Array.from({ length: workersMax }, async () => {
  for (let mutant = waiting.shift(); mutant !== undefined; mutant = waiting.shift()) {
    const verdict = await search(mutant);
    verdicts.set(mutant, verdict);
    lastSeeds[mutant.name] = verdict.seed;
    console.error(row(verdict));
  }
});
await Promise.all(workers);
mkdirSync(dirname(lastSeedsFile), { recursive: true });
writeFileSync(lastSeedsFile, JSON.stringify(lastSeeds));
console.log("| mutant | found by the check | after | in |\n|---|---|---|---|");
for (const mutant of chosen) {
  const verdict = verdicts.get(mutant)!;
  console.log(row(verdict));
  if (verdict.check === undefined) process.exitCode = 1;
}
