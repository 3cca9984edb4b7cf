// `run.ts [proxies]` prints what idle proxies cost a member, and how long their simultaneous restart and renewal take.
// Members run from the sources, unless APPLIANCE_TEST_BUILD names a build.
import { setTimeout as pause } from "node:timers/promises";
import { Fleet } from "./fleet.ts";

/** Each proxy asks for the CRL once in this time. */
const idleSeconds = 30;

async function reportIdle(fleet: Fleet, what: string): Promise<void> {
  const before = await fleet.readMetric("process_cpu_seconds_total");
  await pause(idleSeconds * 1_000);
  const percent = (100 * ((await fleet.readMetric("process_cpu_seconds_total")) - before)) / idleSeconds;
  const mib = (await fleet.readMetric("process_resident_memory_bytes")) / 2 ** 20;
  console.log(`idle member ${what}: ${percent.toFixed(1)} % of a core, ${mib.toFixed(0)} MiB resident`);
}

async function reportTime(what: string, work: () => Promise<void>): Promise<void> {
  const startMs = performance.now();
  await work();
  console.log(`${what}: ${((performance.now() - startMs) / 1_000).toFixed(1)} s`);
}

const size = Number(process.argv[2] ?? 200);
await using cleanup = new AsyncDisposableStack();
const fleet = await Fleet.create({ after: (end) => cleanup.defer(async () => void (await end())) }, size);
const terms = await fleet.readTerms();
await reportIdle(fleet, "without proxies");
await reportTime("first start", () => fleet.restartAll().then(() => fleet.waitUntilConfirmed()));
await reportIdle(fleet, `with ${size} proxies`);
await reportTime("restart", () => fleet.restartAll());
await reportTime("renewal", () => fleet.renewAll());
console.log(terms.join() === (await fleet.readTerms()).join() ? "no election" : "an election took place");
