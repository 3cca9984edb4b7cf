// The memory budget of a member or proxy. Upstream has none of these.
import type { MetricTable } from "./rows.ts";

export const memoryMetrics = {
  etcd_client_memory_budget_bytes: {
    type: "gauge",
    help: "Memory that clients may use. It is lowered while the process is near its memory limit.",
  },
  etcd_client_memory_used_bytes: { type: "gauge", help: "Memory reserved for clients.", labels: ["kind"] },
  etcd_client_memory_waiting_calls: { type: "gauge", help: "Calls that wait for memory." },
  etcd_client_memory_shed_total: {
    type: "counter",
    help: "Calls and connections that were rejected or dropped for lack of memory.",
    labels: ["action"],
  },
  etcd_client_memory_largest_bytes: {
    type: "gauge",
    help: "Memory of the hosts that used most, when more than half of the budget was last in use within five minutes.",
    labels: ["client"],
  },
} as const satisfies MetricTable;
