import type { Finding, FindingCatalog } from "../../base/index.ts";
import type { EtcdMetrics } from "./metrics.ts";

/** Exports one series for each code in the catalog. It is evaluated at every scrape, so it is never out of date. */
export function exportConditions(
  metrics: Pick<EtcdMetrics, "etcd_server_condition">,
  { catalog, list }: { readonly catalog: FindingCatalog; readonly list: () => readonly Finding[] },
): void {
  for (const code of Object.keys(catalog)) {
    metrics.etcd_server_condition.labels(code).readFrom(() => (list().some((one) => one.code === code) ? 1 : 0));
  }
}
