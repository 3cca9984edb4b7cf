import type { Metrics } from "../../../platform/host/index.ts";
import type { CallHooks } from "../../../wire/grpc/index.ts";
import { servedMethods } from "./all-methods.ts";

type Instruments = ReturnType<Metrics["grpc"]["method"]>;

/** Counts calls: grpc_server_* */
export function callHooks(metrics: Metrics): CallHooks {
  const shapes = new Map(servedMethods.map((method) => [method.path, method]));
  const known = new Map<string, Instruments>();
  const find = (path: string): Instruments => {
    const found = known.get(path) ?? metrics.grpc.method(shapes.get(path)!);
    known.set(path, found);
    return found;
  };
  const received = metrics.etcd.etcd_network_client_grpc_received_bytes_total;
  const sent = metrics.etcd.etcd_network_client_grpc_sent_bytes_total;
  return {
    onCallStart: (path) => find(path).started.inc(),
    onCallEnd(report) {
      const method = find(report.path);
      method.handled[report.code]?.inc();
      method.received.inc(report.receivedMessages);
      method.sent.inc(report.sentMessages);
      received.inc(report.receivedBytes);
      sent.inc(report.sentBytes);
    },
  };
}
