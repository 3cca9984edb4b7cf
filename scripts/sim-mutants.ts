// `npm run sim:mutants [-- part of a name]`: mutation testing. Applies known bugs to the source, one at a time, and
// checks that the simulation detects each. Prints a table; exit 1 if one was not found within its runs.
import { spawn } from "node:child_process";
import { fileURLToPath } from "node:url";
import { allMutants } from "../test/sim/mutants/all.ts";
import type { Mutant } from "../test/sim/mutants/mutant.ts";

const root = fileURLToPath(new URL("..", import.meta.url));
const workersMax = 2;
const minutesPerRun = 0.5;
const firstSeed = 1;

interface Verdict {
  readonly mutant: Mutant;
  /** The check that found it; undefined: none did. */
  readonly check: string | undefined;
  readonly seed: string | undefined;
  readonly seconds: number;
}

async function search(mutant: Mutant): Promise<Verdict> {
  const startMs = Date.now();
  // Only seeds and simulated time limit a search, so its result is the same on a busy machine.
  const simulation =
    mutant.simulation === "replicas"
      ? ["test/sim/replicas/run.ts", "--minutes", "Infinity"]
      : ["test/sim/run.ts", "--until-failure", "--minutes", `${minutesPerRun}`];
  const seeds = ["--seed", `${firstSeed}`, "--runs", `${mutant.seeds}`];
  const run = ["--import", "./test/sim/mutants/load-mutant.ts", ...simulation, ...seeds];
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
  const found = output.match(/seed (\d+): (?:trace \w+ )?FAILED: (.*)/);
  if (found === null && !/simulated hours|replicas agree/.test(output)) throw new Error(stderr);
  const seconds = (Date.now() - startMs) / 1_000;
  return { mutant, seed: found?.[1], check: found?.[2], seconds };
}

function row({ mutant, check = "NOT FOUND", seed, seconds }: Verdict): string {
  const where = seed === undefined ? `in ${mutant.seeds} runs` : `seed ${seed}`;
  return `| ${mutant.name} | ${check} | ${where} | ${seconds.toFixed(0)} s |`;
}

const wanted = process.argv[2] ?? "";
const chosen = allMutants.filter(({ name }) => name.includes(wanted));
const waiting = [...chosen];
const verdicts = new Map<Mutant, Verdict>();
const workers = Array.from({ length: workersMax }, async () => {
  for (let mutant = waiting.shift(); mutant !== undefined; mutant = waiting.shift()) {
    const verdict = await search(mutant);
    verdicts.set(mutant, verdict);
    console.error(row(verdict));
  }
});
await Promise.all(workers);
console.log("| mutant | found by the check | after | in |\n|---|---|---|---|");
for (const mutant of chosen) {
  const verdict = verdicts.get(mutant)!;
  console.log(row(verdict));
  if (verdict.check === undefined) process.exitCode = 1;
}
