// The process of the heavy clients in one round. Its argument is a RoundPlan, and it reports a line per group.
import { writeSync } from "node:fs";
import { groupSeed, groups } from "./groups.ts";
import { Load } from "./load.ts";
import type { RoundPlan } from "./plan.ts";

const plan = JSON.parse(process.argv[2]!) as RoundPlan;
const loads = plan.groups.map((name) => {
  const load = new Load(plan, groupSeed(plan.seed, name));
  groups[name]!(load);
  return { name, load };
});
const report = () => writeSync(1, loads.map(({ name, load }) => `${name} ${load.summary}\n`).join(""));
// The process is killed if it is too busy to end in time.
report();
setInterval(report, 1_000);
setTimeout(() => {
  report();
  // Closing thousands of streams in order would take seconds.
  process.kill(process.pid, "SIGKILL");
}, plan.durationMs);
