// A member that was down: how long it takes to catch up, and the others' throughput meanwhile.
import { performance } from "node:perf_hooks";
import { setTimeout as sleep } from "node:timers/promises";
import { runLoad } from "../load/closed-loop.ts";
import { PacedLoad } from "../load/paced-load.ts";
import type { Measured } from "../measured.ts";
import { paths, putMessage } from "../messages.ts";
import { type Cluster, waitForCatchUp } from "./cluster.ts";

const beforeMs = 5_000;
const afterMs = 5_000;

/** Number of puts while the member was down. */
export interface Missed {
  readonly puts: number;
  readonly message: (n: number) => Buffer;
}

export interface CatchUp {
  /** Measured from the start of the process. */
  readonly seconds: Measured;
  /** Puts per second at the two other members meanwhile. */
  readonly perSecond: Measured;
  /** The same, in per cent of the rate before. */
  readonly keptPercent: Measured;
  /**
   * The same, in per cent of the rate at the same two members of a complete cluster, where each put costs them more.
   */
  readonly ofThreePercent: Measured;
}

export async function catchUp(cluster: Cluster, missed: Missed): Promise<CatchUp> {
  const { leader, away, load } = await leaveBehind(cluster, missed);
  const stopper = new AbortController();
  let acknowledged = 0;
  const steady = runLoad({
    ...load,
    requests: Number.POSITIVE_INFINITY,
    message: (n) => putMessage(n % 10_000),
    signal: stopper.signal,
    onResponse: (isSuccess) => (isSuccess ? acknowledged++ : stopper.abort()),
  });
  const measureRate = async (work: Promise<void>): Promise<number> => {
    const [fromMs, before] = [performance.now(), acknowledged];
    await Promise.race([work, steady]);
    if (stopper.signal.aborted) throw new Error("A put failed");
    return ((acknowledged - before) * 1000) / (performance.now() - fromMs);
  };
  const usageBefore = cluster.usage();
  const perSecondBefore = await measureRate(sleep(beforeMs));
  const startedMs = performance.now();
  const perSecondMeanwhile = await measureRate(away.run().then(() => waitForCatchUp(away, leader)));
  const seconds = (performance.now() - startedMs) / 1000;
  const usage = cluster.usage();
  const perSecondAfter = await measureRate(sleep(afterMs));
  stopper.abort();
  await steady;
  const cpuSeconds = usage.cpuSeconds - usageBefore.cpuSeconds;
  const used = { cpuSeconds, rssBytes: usage.rssBytes };
  return {
    seconds: { ...used, value: seconds },
    perSecond: { ...used, value: perSecondMeanwhile },
    keptPercent: { ...used, value: (perSecondMeanwhile / perSecondBefore) * 100 },
    ofThreePercent: { ...used, value: (perSecondMeanwhile / perSecondAfter) * 100 },
  };
}

/** A member misses these puts. */
async function leaveBehind(cluster: Cluster, missed: Missed) {
  const leader = await cluster.leader();
  const away = cluster.servers.find((server) => server !== leader)!;
  const ports = cluster.servers.filter((server) => server !== away).map(({ port }) => port);
  await away.stop();
  const load = { ports, path: paths.put, connections: 10, concurrency: 100 };
  await runLoad({ ...load, requests: missed.puts, message: missed.message });
  return { leader, away, load };
}

export interface PacedCatchUp {
  readonly seconds: Measured;
  /** Puts completed meanwhile, in per cent of those sent. */
  readonly keptPercent: Measured;
}

/** The same with a fixed number of puts per second, regardless of their results. */
export async function catchUpAtPace(cluster: Cluster, missed: Missed, perSecond: number): Promise<PacedCatchUp> {
  const { leader, away, load } = await leaveBehind(cluster, missed);
  const message = (n: number) => putMessage(n % 10_000);
  const paced = await PacedLoad.start({ ...load, perSecond, message });
  await sleep(beforeMs);
  const usageBefore = cluster.usage();
  const startedMs = performance.now();
  const { answeredPercent, ...latencies } = await paced.during(away.run().then(() => waitForCatchUp(away, leader)));
  const seconds = (performance.now() - startedMs) / 1000;
  const usage = cluster.usage();
  await paced.stop();
  if (paced.failed > 0) throw new Error(`${paced.failed} puts failed`);
  const cpuSeconds = usage.cpuSeconds - usageBefore.cpuSeconds;
  const used = { ...latencies, cpuSeconds, rssBytes: usage.rssBytes };
  return { seconds: { ...used, value: seconds }, keptPercent: { ...used, value: answeredPercent } };
}
