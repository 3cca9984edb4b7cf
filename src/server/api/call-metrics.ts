import type { Metrics } from "../../platform/host/index.ts";
import type { CallHooks, TrafficMeter } from "../../wire/grpc/index.ts";
import type { MethodDescriptor } from "../../wire/protobuf/index.ts";

/** Methods that upstream etcd counts only after their first call. */
const countedOnUse = new Set(["v3lockpb.Lock", "v3electionpb.Election"]);

interface CountedMethod {
  readonly instruments: ReturnType<Metrics["grpc"]["method"]>;
  readonly meter: TrafficMeter;
}

/** Updates the same metrics as upstream: grpc_server_* for each method, and the total traffic in bytes. */
export function callMetrics(
  metrics: Metrics,
  methods: readonly MethodDescriptor[],
): Required<Pick<CallHooks, "onCallStart" | "findMeter" | "onCallEnd">> {
  const byPath = new Map<string, CountedMethod>();
  const shapes = new Map(methods.map((method) => [method.path, method]));
  const find = (path: string): CountedMethod => {
    const known = byPath.get(path);
    if (known !== undefined) return known;
    const instruments = metrics.grpc.method(shapes.get(path)!);
    const made = { instruments, meter: metrics.trafficMeter(instruments) };
    byPath.set(path, made);
    return made;
  };
  for (const { service, path } of methods) {
    if (!countedOnUse.has(service)) find(path);
  }
  return {
    onCallStart: (path) => find(path).instruments.started.inc(),
    findMeter: (path) => find(path).meter,
    onCallEnd: (report) => {
      const { handled, handlingSeconds } = find(report.path).instruments;
      handled[report.code]?.inc();
      handlingSeconds?.observe(report.durationMs / 1000);
    },
  };
}
