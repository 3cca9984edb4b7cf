// Simulations run in a worker thread: Node's test runner tracks every promise of the main thread, which makes them half
// again as slow.
import assert from "node:assert/strict";
import { once } from "node:events";
import { parentPort, Worker, workerData } from "node:worker_threads";
import { describeFailure } from "./cluster/report.ts";
import { type RunReport, SimulatedCluster } from "./cluster/simulated-cluster.ts";
import { DisasterRun } from "./disaster/disaster-run.ts";
import { ForwardingRun } from "./forwarding/forwarding-run.ts";
import { ProxyRun } from "./proxies/proxy-run.ts";

const minutes = 0.5;

/** Simulates a cluster with each seed. @throws {AssertionError} At the first that fails a check. */
export async function passingRuns(
  seeds: readonly number[],
  options: {
    damagesData?: boolean;
    isDisaster?: boolean;
    losesAllData?: boolean;
    hasProxies?: boolean;
    isForwarding?: boolean;
  } = {},
): Promise<RunReport[]> {
  const worker = new Worker(import.meta.filename, { workerData: { seeds, ...options } });
  const [reports] = await once(worker, "message");
  return reports;
}

if (parentPort !== null) {
  const Proxied = workerData.isForwarding ? ForwardingRun : workerData.hasProxies ? ProxyRun : undefined;
  const Simulation = Proxied ?? (workerData.isDisaster ? DisasterRun : SimulatedCluster);
  const reports: RunReport[] = [];
  for (const seed of workerData.seeds as number[]) {
    const { damagesData = false, losesAllData = false } = workerData;
    const options = { seed, minutes, damagesData, losesAllData };
    const report = await new Simulation(options).run();
    assert.equal(report.failure, undefined, describeFailure(report));
    reports.push(report);
  }
  parentPort.postMessage(reports);
}
