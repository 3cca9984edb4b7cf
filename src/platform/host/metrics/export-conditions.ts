import type { Finding, FindingCatalog } from "../../base/index.ts";
import type { EtcdMetrics } from "./metrics.ts";

/** Gives each code of the catalog a series that is read at every scrape, so that alerts start and end by themselves. */
export function exportConditions(
  metrics: Pick<EtcdMetrics, "etcd_server_condition">,
  { catalog, list }: { readonly catalog: FindingCatalog; readonly list: () => readonly Finding[] },
): void {
  for (const code of Object.keys(catalog)) {
    metrics.etcd_server_condition.labels(code).readFrom(() => (list().some((one) => one.code === code) ? 1 : 0));
  }
}
