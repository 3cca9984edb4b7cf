// `npm run sim -- --seed 7 --minutes 2 [--runs 10 [--until-failure]] [--damage | --disaster | --proxies |
// --forwarding | --admin [--scenario grow]] [--trace]`: clusters in simulated time, one for each seed from the given
// one on. The same seed repeats a run exactly. Exit 1 with the seed, the failed check and the end of the trace.

import { parseArgs } from "node:util";
import { AdminRun } from "./admin/admin-run.ts";
import { describeFailure, summary } from "./cluster/report.ts";
import { type RunReport, SimulatedCluster } from "./cluster/simulated-cluster.ts";
import { DisasterRun } from "./disaster/disaster-run.ts";
import { ForwardingRun, rareStates } from "./forwarding/forwarding-run.ts";
import { ProxyRun } from "./proxies/proxy-run.ts";

const { values } = parseArgs({
  options: {
    seed: { type: "string" },
    minutes: { type: "string", default: "1" },
    runs: { type: "string", default: "1" },
    damage: { type: "boolean", default: false },
    disaster: { type: "boolean", default: false },
    proxies: { type: "boolean", default: false },
    forwarding: { type: "boolean", default: false },
    admin: { type: "boolean", default: false },
    scenario: { type: "string" },
    trace: { type: "boolean", default: false },
    "until-failure": { type: "boolean", default: false },
  },
});
const firstSeed = values.seed === undefined ? Math.floor(Date.now() % 1_000_000_000) : Number(values.seed);
const Proxied = values.forwarding ? ForwardingRun : values.proxies ? ProxyRun : undefined;
const Simulation = Proxied ?? (values.admin ? AdminRun : values.disaster ? DisasterRun : SimulatedCluster);
/** A run with this many seeds has to reach every rare state. */
const longRunSeeds = 2_000;
const reports: RunReport[] = [];
for (let run = 0; run < Number(values.runs); run++) {
  const seed = firstSeed + run;
  const print = values.trace ? { print: (line: string) => console.log(line) } : {};
  const options = { seed, minutes: Number(values.minutes), damagesData: values.damage, scenario: values.scenario };
  const report = await new Simulation({ ...options, ...print }).run();
  reports.push(report);
  if (report.failure === undefined) continue;
  console.error(describeFailure(report));
  process.exitCode = 1;
  if (values["until-failure"]) break;
}
console.log(summary(reports));
if (values.forwarding && reports.length >= longRunSeeds) {
  for (const state of rareStates.filter((one) => !reports.some(({ faults }) => faults.has(one)))) {
    console.error(`no run has reached this state: ${state}`);
    process.exitCode = 1;
  }
}
