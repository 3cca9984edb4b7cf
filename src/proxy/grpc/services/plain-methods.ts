import type { ServerMethod } from "../../../wire/grpc/index.ts";
import { keepAliveMethod, methodAt, watchMethod } from "../../core/index.ts";
import type { Cluster } from "../cluster/cluster.ts";
import { servedMethods } from "./all-methods.ts";
import { type Forward, forwarded, relayed } from "./forwarding.ts";

/**
 * The services of a cluster without a cache, a namespace or metrics: for programs that expose them over another
 * protocol. All calls run as the cluster's user, if it has one.
 */
export function plainMethods(cluster: Cluster): ServerMethod[] {
  const { pool, identify, authorize } = cluster;
  const forward: Forward = (path, message, call) =>
    cluster.asUser(cluster.optionsFor(call), (options) => cluster.forward(path, message, options));
  return servedMethods.map((method) => {
    const { kind } = methodAt(method.path);
    if (kind === "watch") return watchMethod({ pool, identify, authorize, outlastsOutages: true });
    if (kind === "renewals") return keepAliveMethod({ pool, identify, authorize, intervalMs: 0 });
    return method.responseStream ? relayed(method, cluster, { authorize }) : forwarded(method, forward);
  });
}
