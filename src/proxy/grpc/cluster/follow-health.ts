// Keeps calls and watches away from members that report a fault. A watch would otherwise wait there without an error.
import { httpGet, parseEndpoint } from "../../../client/light/index.ts";
import type { Clock } from "../../../platform/base/index.ts";
import { clusterReportPath, decodeClusterReport } from "../../../wire/http/index.ts";
import { proxyLimits } from "../limits.ts";
import type { Cluster } from "./cluster.ts";

/**
 * A member is "unknown" if it serves no report, like upstream etcd, or if it refuses connections. Calls detect a
 * refused connection by themselves.
 */
type MemberHealth = "healthy" | "faulty" | "unknown";

export function followHealth(cluster: Cluster, clock: Clock): void {
  let suspects: readonly string[] = [];
  const poll = async (): Promise<void> => {
    const endpoints = cluster.endpoints.length > 1 ? cluster.endpoints : [];
    const healths = await Promise.all(endpoints.map((endpoint) => fetchHealth(cluster, endpoint)));
    const faulty = healths.includes("healthy") ? endpoints.filter((_, n) => healths[n] === "faulty") : [];
    // A single bad report may be caused by an election, so the proxy leaves a member only after two in a row.
    for (const endpoint of faulty) if (suspects.includes(endpoint)) cluster.leave(endpoint);
    suspects = faulty;
    clock.after(proxyLimits.reportIntervalMs, poll);
  };
  clock.after(proxyLimits.reportIntervalMs, poll);
}

async function fetchHealth({ tls }: Cluster, endpoint: string): Promise<MemberHealth> {
  const { reportTimeoutMs: timeoutMs, reportBytesMax: bodyBytesMax } = proxyLimits;
  try {
    const { text } = await httpGet(parseEndpoint(endpoint), { path: clusterReportPath, tls, timeoutMs, bodyBytesMax });
    const { leader, isLearner, impairment = 0 } = decodeClusterReport(text);
    return leader === 0n || isLearner || impairment > 0 ? "faulty" : "healthy";
  } catch (error) {
    return (error as Error).name === "AbortError" ? "faulty" : "unknown";
  }
}
