import type { Metrics } from "../../../platform/host/index.ts";
import type { CallHooks } from "../../../wire/grpc/index.ts";
import { servedMethods } from "./all-methods.ts";

type Instruments = ReturnType<Metrics["grpc"]["method"]>;

/** Creates the hooks that count calls in the grpc_server_* metrics. */
export function callHooks(metrics: Metrics): CallHooks {
  const shapes = new Map(servedMethods.map((method) => [method.path, method]));
  const known = new Map<string, Instruments>();
  const find = (path: string): Instruments => {
    const found = known.get(path) ?? metrics.grpc.method(shapes.get(path)!);
    known.set(path, found);
    return found;
  };
  return {
    onCallStart: (path) => find(path).started.inc(),
    findMeter: (path) => metrics.trafficMeter(find(path)),
    onCallEnd: ({ path, code }) => find(path).handled[code]?.inc(),
  };
}
