// `npm run bench`: the appliance beside upstream etcd in one run, on the same machine, with the same load and fsync on.
// Prints each row as soon as it is measured. docs/benchmarks.md explains the options.
import { readFileSync, writeFileSync } from "node:fs";
import { cpus, release, totalmem } from "node:os";
import { applianceVersion } from "../src/platform/base/index.ts";
import { clusterRows } from "./cluster/rows.ts";
import { everydayRows } from "./everyday/rows.ts";
import { rows as manyKeysRows } from "./many-keys.ts";
import { type Measured, medianOfRuns } from "./measured.ts";
import { options } from "./options.ts";
import { rows as proxyRows } from "./proxy.ts";
import { addResultToPage, formatRow, type Outcome, ratioOf, tableHead } from "./report.ts";
import type { Row } from "./row.ts";
import { rows } from "./rows.ts";
import { type ServerKind, upstreamVersion } from "./servers.ts";
import { rows as tlsRows } from "./tls.ts";
import { rows as toolRows } from "./tools.ts";
import { rows as userRows } from "./users.ts";

const page = new URL("../docs/benchmarks.md", import.meta.url);
const kinds: readonly ServerKind[] = options.alone ? ["appliance"] : ["upstream", "appliance"];
const roundsDefault = 3;
const allRows = [everydayRows, rows, manyKeysRows, tlsRows, userRows, toolRows, proxyRows, clusterRows].flat();

async function measure(row: Row): Promise<Outcome> {
  const runs: Record<ServerKind, Measured[]> = { upstream: [], appliance: [] };
  const rounds = options.rounds ?? row.rounds ?? roundsDefault;
  // Interleaved, so that changes in the machine's speed affect both.
  for (let round = 0; round < rounds; round++) {
    for (const kind of kinds) runs[kind].push(await row.run(kind, round));
  }
  const upstream = options.alone ? undefined : medianOfRuns(runs.upstream);
  return { row, rounds, upstream, appliance: medianOfRuns(runs.appliance) };
}

function describeMachine(): string {
  const gigabytes = Math.round(totalmem() / 2 ** 30);
  const kernel = release().split("-")[0];
  const day = new Date().toISOString().slice(0, 10);
  return `${cpus().length} x ${cpus()[0]?.model.trim()}, ${gigabytes} GB, Linux ${kernel}, on ${day}`;
}

function describeConditions(): string {
  const versions = `appliance ${applianceVersion}, upstream etcd ${upstreamVersion()}`;
  const order = options.ascending ? "ascending" : `in random order (seed ${options.seed})`;
  return `Measured with ${versions}, keys ${order}.`;
}

function describeCommand(): string {
  const words = process.argv.slice(2).map((word) => (/^[\w./=-]+$/.test(word) ? word : `"${word}"`));
  return ["npm run bench --", ...words].join(" ");
}

function figuresOf(outcome: Outcome): object {
  const { name, unit, target } = outcome.row;
  const { upstream, appliance } = outcome;
  return { name, unit, target, ratio: ratioOf(outcome), upstream, appliance };
}

const order = allRows.map(({ name }) => name);
const chosen = allRows.filter(({ name, isLeftOut }) => !isLeftOut && options.only.some((text) => name.includes(text)));
if (chosen.length === 0) {
  console.error(`--only matches no row. Those of ten million keys need --large. The rows are:\n${order.join("\n")}`);
  process.exit(2);
}
const run = { conditions: describeConditions(), machine: describeMachine(), command: describeCommand(), order };
console.log(`${run.conditions}\nMachine 1: ${run.machine}\n${run.command}\n\n${tableHead}`);
const figures: object[] = [];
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
  figures.push(figuresOf(outcome));
  if (options.write) writeFileSync(page, addResultToPage(readFileSync(page, "utf8"), { ...run, outcome }));
  if (options.json !== undefined) writeFileSync(options.json, JSON.stringify(figures, null, 2));
}
// The clients of a row that failed may still be connecting.
process.exit();
