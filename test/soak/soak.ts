// Three members with TLS, users, a proxy and continuous backups under steady load. m1, the proxy and the recorder are
// never restarted, so whatever they leak adds up.
import assert from "node:assert/strict";
import { readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { pace } from "../../bench/load/pace.ts";
import { processUsage } from "../../bench/usage.ts";
import { lastRecorded } from "../admin/backup/recording.ts";
import { appUser, type Site } from "../lifecycle/site.ts";
import { eventually } from "../support/cluster/eventually.ts";
import { hangTimeout } from "../support/hosts/host.ts";
import { visit } from "./churn.ts";
import { Load } from "./load.ts";
import { backUp, listCertificates, moveLeader, startRecorder } from "./operations.ts";
import { findQuantile, findTrend, type Tolerance } from "./trends.ts";

export interface SoakOptions {
  readonly minutes: number;
  readonly pods: number;
  /** A factor for the request rates. */
  readonly rate: number;
}

const sampleSeconds = 10;
const samplesPerCompaction = 6;
const visitsPerSecond = 8;
/** Each quarter of the run has the same disturbances. Together, the renewals stay within the lifetime of the CA. */
const cycles = 8;
const renewalDays = 250;
/** At the full rate, the leader drops entries that the killed member lacks in this time, and has to send a snapshot. */
const longOutageMs = 200_000;
const shortOutageMs = 20_000;

const tolerances = {
  "memory, MiB": { share: 0.1, amount: 16 },
  descriptors: { share: 0, amount: 8 },
  "disk, MiB": { share: 0.15, amount: 64 },
  "p99, ms": { share: 0.5, amount: 10 },
} satisfies Record<string, Tolerance>;

type Sample = readonly { readonly of: string; readonly kind: keyof typeof tolerances; readonly value: number }[];

/** @throws if a write or event is lost, a process exits, or a measurement trends upwards */
export async function soak(site: Site, options: SoakOptions): Promise<void> {
  const m1 = site.members[0]!;
  // Like an API server, the user also compacts.
  await m1.ctl("user", "grant-role", appUser.user, "root");
  await using cleanup = new AsyncDisposableStack();
  const load = new Load(`http://localhost:${site.proxy.ports.client}`, options.pods);
  cleanup.defer(() => load.close());
  const watched = <T>(work: Promise<T>) => Promise.race([work, load.failed]);
  await watched(load.fill().then(() => backUp(m1)));
  const recorder = startRecorder(site);
  cleanup.defer(async () => void (await recorder.kill()));
  const pids = { m1: m1.pid, proxy: site.proxy.pid, recorder: recorder.child.pid! };
  const [samples] = await watched(Promise.all([measure(site, { ...options, load, pids }), disturb(site, options)]));

  const revision = await watched(load.verify());
  await site.waitUntilHealthy();
  const hashes = (await m1.ctl("endpoint", "hashkv", "--cluster", `--rev=${revision}`, "-w", "json")).match(
    /"hash":\d+/g,
  )!;
  assert.deepEqual(hashes, Array(3).fill(hashes[0]), "the members have different data");
  await eventually(
    "all changes are recorded",
    async () => (await lastRecorded(m1.at("backups"))) >= revision,
    hangTimeout,
  );
  assert.doesNotMatch(recorder.log.text, /taking a new backup/, "the recorded changes have a gap");
  console.log(`No write or event of ${revision} revisions is lost. Medians of each quarter:`);
  assert.deepEqual(reportTrends(samples), [], "these measurements trend upwards");
}

async function measure(
  site: Site,
  { minutes, rate, load, pids }: SoakOptions & { readonly load: Load; readonly pids: Record<string, number> },
): Promise<Sample[]> {
  const samples: Sample[] = [];
  const hosts = [...site.members, site.proxy];
  let token = "";
  const visits = { served: 0, failed: 0 };
  const visitNext = async (n: number): Promise<void> => {
    const host = hosts[n % hosts.length]!;
    visits[(await visit(host, host === site.proxy ? token : undefined)) ? "served" : "failed"]++;
  };
  for (const endMs = performance.now() + minutes * 60_000; performance.now() < endMs;) {
    token = await load.logIn();
    const compacts = samples.length % samplesPerCompaction === 0;
    const [latenciesMs] = await Promise.all([
      load.run(sampleSeconds, rate),
      pace({ perSecond: visitsPerSecond * rate, seconds: sampleSeconds }, visitNext),
      compacts && load.compact(),
    ]);
    samples.push([
      ...Object.entries(pids).flatMap(
        ([of, pid]): Sample => [
          { of, kind: "memory, MiB", value: processUsage(pid).anonymousBytes / 2 ** 20 },
          { of, kind: "descriptors", value: readdirSync(`/proc/${pid}/fd`).length },
        ],
      ),
      { of: "m1", kind: "disk, MiB", value: measureDisk(hosts[0]!.at("data")) / 2 ** 20 },
      { of: "request", kind: "p99, ms", value: findQuantile(latenciesMs, 0.99) },
    ]);
    if (compacts)
      console.log(
        samples
          .at(-1)!
          .map(({ of, kind, value }) => `${of} ${kind}: ${Math.round(value)}`)
          .join("; "),
      );
  }
  console.log(`${visits.served} short-lived clients were served, and ${visits.failed} were not`);
  // A quarter of them use the proxy. Fewer than that find their member down.
  assert.ok(visits.served > 4 * visits.failed, "too few short-lived clients were served");
  return samples;
}

/** Returns the space below a path. The member may remove files and directories during the measurement. */
function measureDisk(path: string): number {
  try {
    const stats = statSync(path);
    if (!stats.isDirectory()) return 512 * stats.blocks;
    return readdirSync(path).reduce((sum, name) => sum + measureDisk(join(path, name)), 0);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return 0;
    throw error;
  }
}

async function disturb(site: Site, { minutes, rate }: SoakOptions): Promise<void> {
  const [startMs, cycleMs] = [performance.now(), (minutes * 60_000) / cycles];
  const m1 = site.members[0]!;
  for (let cycle = 0; cycle < cycles; cycle++) {
    const waitFor = (part: number) => pause(Math.max(0, startMs + (cycle + part) * cycleMs - performance.now()));
    await waitFor(0.1);
    await site.waitUntilHealthy();
    const victim = site.members[1 + (cycle % 2)]!;
    // m2 is killed as the leader, and m3 as a follower. Otherwise m1 leads, so its load is always the same.
    const killsLeader = cycle % 2 === 0;
    await moveLeader(site, killsLeader ? victim : m1);
    console.log(`killing ${victim.name}`);
    await victim.kill();
    await moveLeader(site, m1);
    const snapshotAfterMs = longOutageMs / rate;
    const outageMs = Math.min(killsLeader ? snapshotAfterMs : shortOutageMs, cycleMs / 2);
    await pause(outageMs);
    const from = victim.log.end;
    victim.start();
    await site.waitUntilHealthy();
    const hasSnapshot = await victim.log.shows(/applied snapshot/, { from, isOver: () => true });
    console.log(`${victim.name} has caught up from ${hasSnapshot ? "a snapshot" : "the log"}`);
    assert.ok(hasSnapshot || outageMs < snapshotAfterMs, "the outage no longer makes the member need a snapshot");
    await waitFor(0.5);
    const backupStartMs = performance.now();
    const warnings = await backUp(m1);
    console.log(`the backup took ${Math.round((performance.now() - backupStartMs) / 1000)} s\n${warnings}`.trimEnd());
    await waitFor(0.8);
    await renewCertificates(site);
  }
}

async function renewCertificates(site: Site): Promise<void> {
  const readSerials = (): string[] => listCertificates(site).map(({ serialNumber }) => serialNumber);
  const before = readSerials();
  site.advanceClock(renewalDays);
  await eventually(
    "all certificates are renewed",
    async () => !readSerials().some((one) => before.includes(one)),
    hangTimeout,
  );
}

/** @returns the names of the measurements that rise */
function reportTrends(samples: readonly Sample[]): string[] {
  return samples[0]!.flatMap(({ of, kind }, at) => {
    const { quarters, isRising } = findTrend(
      samples.map((sample) => sample[at]!.value),
      tolerances[kind],
    );
    console.log(`  ${of} ${kind}: ${quarters.map(Math.round).join(", ")}${isRising ? "  RISING" : ""}`);
    return isRising ? [`${of} ${kind}`] : [];
  });
}
