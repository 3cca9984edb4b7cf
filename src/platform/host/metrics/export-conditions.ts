import type { Finding, FindingCatalog } from "../../base/index.ts";
import type { EtcdMetrics } from "./metrics.ts";

/** Exports one series for each code in the catalog. It is evaluated at every scrape, so it is never out of date. */
export function exportConditions(
  metrics: Pick<EtcdMetrics, "etcd_server_condition">,
  { catalog, list }: { readonly catalog: FindingCatalog; readonly list: () => readonly Finding[] },
): void {
  const family = metrics.etcd_server_condition;
  const gauges = Object.keys(catalog).map((code) => ({ code, gauge: family.labels(code) }));
  family.updateWith(() => {
    const findings = list();
    for (const { code, gauge } of gauges) gauge.set(findings.some((one) => one.code === code) ? 1 : 0);
  });
}
