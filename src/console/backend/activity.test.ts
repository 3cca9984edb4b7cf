import assert from "node:assert/strict";
import { test } from "node:test";
import { parseMetrics } from "../../admin/server-metrics.ts";
import { toConsoleCounters } from "./activity.ts";

test("counters and buckets are added up over their labels, without streams", () => {
  const metrics = parseMetrics(`grpc_server_handled_total{grpc_method="Put"} 2
grpc_server_handled_total{grpc_method="Range"} 3
grpc_server_handling_seconds_bucket{grpc_method="Put",grpc_type="unary",le="+Inf"} 2
grpc_server_handling_seconds_bucket{grpc_method="Put",grpc_type="unary",le="0.005"} 1
grpc_server_handling_seconds_bucket{grpc_method="Range",grpc_type="unary",le="+Inf"} 3
grpc_server_handling_seconds_bucket{grpc_method="Watch",grpc_type="bidi_stream",le="+Inf"} 9
etcd_disk_wal_fsync_duration_seconds_bucket{le="0.001"} 4`);
  const { requests, latency, walFsync } = toConsoleCounters(metrics, 0);
  assert.equal(JSON.stringify([requests, latency, walFsync]), "[5,[[0.005,1],[null,5]],[[0.001,4]]]");
});
