// `run.ts [proxies] [--restart] [--renew]` prints what idle proxies with TLS cost. The options add a restart of the
// whole cluster, and a renewal of all certificates. Members run from the sources, unless APPLIANCE_TEST_BUILD names a
// build.
import { setTimeout as pause } from "node:timers/promises";
import { parseArgs } from "node:util";
import { processUsage, readThreadSeconds } from "../usage.ts";
import { Fleet } from "./fleet.ts";

const settleSeconds = 30;
const idleSeconds = 30;

async function measureIdle(pids: readonly number[]): Promise<{ readonly cpuMs: number; readonly mib: number }[]> {
  await pause(settleSeconds * 1_000);
  const before = pids.map(readThreadSeconds);
  await pause(idleSeconds * 1_000);
  return pids.map((pid, at) => ({
    cpuMs: (1_000 * (readThreadSeconds(pid) - before[at]!)) / idleSeconds,
    mib: processUsage(pid).anonymousBytes / 2 ** 20,
  }));
}

async function reportTime(what: string, work: () => Promise<unknown>): Promise<void> {
  const [startMs, before] = [performance.now(), processUsage(process.pid).cpuSeconds];
  await work();
  const own = `the simulated proxies took ${(processUsage(process.pid).cpuSeconds - before).toFixed(1)} s of CPU time`;
  console.log(`${what}: ${((performance.now() - startMs) / 1_000).toFixed(1)} s; ${own}`);
}

const options = { restart: { type: "boolean" }, renew: { type: "boolean" } } as const;
const { values, positionals } = parseArgs({ allowPositionals: true, options });
const size = Number(positionals[0] ?? 200);
await using cleanup = new AsyncDisposableStack();
const fleet = await Fleet.create({ after: (end) => cleanup.defer(async () => void (await end())) }, size);
const terms = await fleet.readTerms();
const baseMib = fleet.memberPids.map((pid) => processUsage(pid).anonymousBytes / 2 ** 20);
const proxyPid = fleet.startRealProxy();
await reportTime("first start", () => fleet.restartAll().then(() => fleet.waitUntilConfirmed()));
const [proxy, ...members] = await measureIdle([proxyPid, ...fleet.memberPids]);
console.log(`idle proxy: ${proxy!.cpuMs.toFixed(2)} ms of CPU time a second, ${proxy!.mib.toFixed(1)} MiB anonymous`);
for (const [at, { cpuMs, mib }] of members.entries()) {
  const growth = `${((1_024 * (mib - baseMib[at]!)) / size).toFixed(0)} KiB more per proxy`;
  console.log(`idle member: ${(cpuMs / 10).toFixed(1)} % of a core, ${mib.toFixed(0)} MiB anonymous, ${growth}`);
}
console.log(`connected proxies: ${await fleet.countConnected()}`);
if (values.renew) await reportTime("renewal", () => fleet.renewAll());
console.log(terms.join() === (await fleet.readTerms()).join() ? "no election" : "an election took place");
if (values.restart) {
  await fleet.startApplications();
  await reportTime("restart of the cluster", async () => console.log(`elections: ${await fleet.restartCluster()}`));
  console.log(`members' CPU time since: ${fleet.memberPids.map((pid) => processUsage(pid).cpuSeconds).join(", ")} s`);
}
