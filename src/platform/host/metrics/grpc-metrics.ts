// Metrics of all RPCs: grpc_server_*, in the common form of Prometheus' gRPC middleware.
import { statusNames } from "../../base/index.ts";
import type { Counter, Histogram } from "./instruments.ts";
import { createInstruments, type InstrumentsOf, type MetricTable } from "./rows.ts";

const methodLabels = ["grpc_type", "grpc_service", "grpc_method"] as const;

export const grpcMetrics = {
  grpc_server_started_total: { type: "counter", help: "RPCs started.", labels: methodLabels },
  grpc_server_handled_total: {
    type: "counter",
    help: "RPCs completed, by status code.",
    labels: [...methodLabels, "grpc_code"],
  },
  grpc_server_msg_received_total: {
    type: "counter",
    help: "Messages received; a unary RPC receives one.",
    labels: methodLabels,
  },
  grpc_server_msg_sent_total: {
    type: "counter",
    help: "Messages sent; a unary RPC that succeeds sends one.",
    labels: methodLabels,
  },
} as const satisfies MetricTable;

/** These metrics exist only with --metrics=extensive. */
export const grpcExtensiveMetrics = {
  grpc_server_handling_seconds: {
    type: "histogram",
    help: "Time from the start of an RPC to its status.",
    labels: methodLabels,
    buckets: [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10],
  },
} as const satisfies MetricTable;

/** The part of a generated method descriptor that the metrics need. */
interface GrpcMethod {
  /** The fully qualified name, such as `etcdserverpb.KV`. */
  readonly service: string;
  readonly name: string;
  readonly requestStream: boolean;
  readonly responseStream: boolean;
}

/** The instruments of one method, looked up once by its dispatcher. */
interface GrpcMethodMetrics {
  readonly started: Counter;
  readonly received: Counter;
  readonly sent: Counter;
  /** The counters of completed calls, indexed by status code (0 to 16). */
  readonly handled: readonly Counter[];
  /** In seconds; absent unless metrics are extensive. */
  readonly handlingSeconds: Histogram | undefined;
}

function classifyMethod(method: GrpcMethod): string {
  if (method.requestStream) return method.responseStream ? "bidi_stream" : "client_stream";
  return method.responseStream ? "server_stream" : "unary";
}

export class GrpcMetrics {
  readonly instruments: InstrumentsOf<typeof grpcMetrics> = createInstruments(grpcMetrics);
  /** Undefined unless metrics are extensive. */
  readonly extensive: InstrumentsOf<typeof grpcExtensiveMetrics> | undefined;

  constructor(isExtensive: boolean) {
    this.extensive = isExtensive ? createInstruments(grpcExtensiveMetrics) : undefined;
  }

  /** Creates the series of a method, with every status code at 0. Call it once per method and keep the result. */
  method(method: GrpcMethod): GrpcMethodMetrics {
    const labels = [classifyMethod(method), method.service, method.name] as const;
    const all = this.instruments;
    return {
      started: all.grpc_server_started_total.labels(...labels),
      received: all.grpc_server_msg_received_total.labels(...labels),
      sent: all.grpc_server_msg_sent_total.labels(...labels),
      handled: statusNames.map((code) => all.grpc_server_handled_total.labels(...labels, code)),
      handlingSeconds: this.extensive?.grpc_server_handling_seconds.labels(...labels),
    };
  }
}
