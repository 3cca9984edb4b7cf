// The checks and repairs of a member's data. Upstream has none of these.
import type { MetricTable } from "./rows.ts";

export const dataMetrics = {
  etcd_server_data_state: { type: "gauge", help: "1 for the state of this member's data.", labels: ["state"] },
  etcd_server_data_repairs: { type: "gauge", help: "Repairs of this member's data in the last 7 days." },
  etcd_server_data_checks_total: {
    type: "counter",
    help: "Completed scrubs of this member's files, and comparisons with the other members.",
    labels: ["kind"],
  },
} as const satisfies MetricTable;
