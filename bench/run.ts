// `npm run bench`: the appliance beside upstream etcd in one run, on the same machine, with the same load and fsync on.
// Prints each row as soon as it is measured. docs/benchmarks.md explains the options.
import { writeFileSync } from "node:fs";
import { cpus, totalmem } from "node:os";
import { join } from "node:path";
import { applianceVersion } from "../src/platform/base/index.ts";
import { allRows } from "./all-rows.ts";
import { type Measured, medianOfRuns } from "./measured.ts";
import { options } from "./options.ts";
import { publishedGroups } from "./publish/selection.ts";
import { writeResults } from "./publish/write.ts";
import { formatRow, type Outcome, ratioOf, tableHead } from "./report.ts";
import type { Row } from "./row.ts";
import { type ServerKind, upstreamVersion } from "./servers.ts";
import { runSweep } from "./sweep/run.ts";

const roundsDefault = 3;

async function measure(row: Row): Promise<Outcome> {
  const runs: Record<ServerKind, Measured[]> = { upstream: [], appliance: [] };
  const isAlone = options.alone || row.isAlone;
  const kinds: readonly ServerKind[] = isAlone ? ["appliance"] : ["upstream", "appliance"];
  const rounds = options.rounds ?? row.rounds ?? roundsDefault;
  // Interleaved, so that changes in the machine's speed affect both.
  for (let round = 0; round < rounds; round++) {
    for (const kind of kinds) {
      try {
        runs[kind].push(await row.run(kind, round));
      } catch (cause) {
        throw new Error(`The ${kind} server did not complete round ${round + 1}`, { cause });
      }
    }
  }
  const upstream = isAlone ? undefined : medianOfRuns(runs.upstream);
  return { row, rounds, upstream, appliance: medianOfRuns(runs.appliance) };
}

function describeConditions(): string {
  const versions = `Appliance ${applianceVersion} and upstream etcd ${upstreamVersion()}`;
  const gibibytes = Math.round(totalmem() / 2 ** 30);
  const day = new Date().toISOString().slice(0, 10);
  const { rounds } = options;
  const how =
    rounds === undefined ? "" : rounds === 1 ? ", once per row" : `, as medians of ${rounds} runs with their range`;
  return `${versions}, measured on ${day}${how}.\nMachine: ${cpus().length} cores of ${cpus()[0]?.model.trim()}, ${gibibytes} GiB.`;
}

function figuresOf(outcome: Outcome): object {
  const { name, unit, target } = outcome.row;
  const { upstream, appliance } = outcome;
  return { name, unit, target, ratio: ratioOf(outcome), upstream, appliance };
}

function isChosen({ name, isLeftOut }: Row): boolean {
  if (options.write) return publishedGroups.some(({ entries }) => entries.some((entry) => entry.name === name));
  return !isLeftOut && options.only.some((text) => name.includes(text));
}

if (options.sweep) {
  console.log(describeConditions());
  process.exit((await runSweep()) ? 0 : 2);
}
const chosen = allRows.filter(isChosen);
if (chosen.length === 0) {
  const names = allRows.map(({ name }) => name).join("\n");
  console.error(`--only matches no row. Those of ten million keys and of 20 GiB need --large. The rows are:\n${names}`);
  process.exit(2);
}
const conditions = describeConditions();
const keyOrder = options.ascending ? "ascending" : `random (seed ${options.seed})`;
console.log(`${conditions}\nKey order: ${keyOrder}.\n\n${tableHead}`);
const outcomes: Outcome[] = [];
for (const row of chosen) {
  const unavailable = row.unavailable?.();
  if (unavailable !== undefined) {
    console.error(`not measured: ${row.name}: ${unavailable}`);
    continue;
  }
  const outcome = await measure(row).catch((error: unknown) => {
    console.error(`failed: ${row.name}:`, error);
    process.exitCode = 1;
    return undefined;
  });
  if (outcome === undefined) continue;
  console.log(formatRow(outcome));
  outcomes.push(outcome);
  if (options.json !== undefined) writeFileSync(options.json, JSON.stringify(outcomes.map(figuresOf), null, 2));
}
if (options.write) writeResults(outcomes, { root: join(import.meta.dirname, ".."), conditions });
// The clients of a row that failed may still be connecting.
process.exit();
