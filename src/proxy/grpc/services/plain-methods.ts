import { Namespace } from "../../../client/namespace/index.ts";
import type { Clock } from "../../../platform/base/index.ts";
import type { ServerMethod } from "../../../wire/grpc/index.ts";
import { services } from "../../../wire/protobuf/index.ts";
import { createClientDeps } from "../cluster/client-deps.ts";
import type { Cluster } from "../cluster/cluster.ts";
import { buildCallOptions } from "../cluster/credentials.ts";
import { WatchHubs } from "../watch/watch-hubs.ts";
import { servedMethods } from "./all-methods.ts";
import { type Forward, forwarded, relayed } from "./forwarding.ts";
import { keepAliveMethod, LeaseRenewals } from "./lease-renewals.ts";
import { watchMethod } from "./watch-method.ts";

const { Watch } = services["etcdserverpb.Watch"];
const { LeaseKeepAlive } = services["etcdserverpb.Lease"];

interface PlainDeps {
  readonly cluster: Cluster;
  readonly clock: Clock;
}

/**
 * The services of a cluster without a cache, a namespace or metrics: for programs that expose them over another
 * protocol.
 */
export function plainMethods(deps: PlainDeps): ServerMethod[] {
  const { cluster, clock } = deps;
  const forward: Forward = (path, message, call) =>
    cluster.forward(path, message, buildCallOptions(call, clock.monotonicMs()));
  const namespace = new Namespace("");
  const metrics = { shared() {}, repeated() {} };
  const hubs = new WatchHubs({
    revisionBytesMax: Number.POSITIVE_INFINITY,
    cluster,
    clock,
    namespace,
    metrics,
    deps: createClientDeps(clock),
    onEvents() {},
  });
  return servedMethods.map((method) => {
    if (method.path === Watch.path) return watchMethod({ cluster, namespace, hubs, log: undefined });
    if (method.path === LeaseKeepAlive.path) return keepAliveMethod(new LeaseRenewals(deps));
    if (!method.responseStream) return forwarded(method, forward);
    return relayed(method, { cluster, clock, conversion: undefined, log: undefined });
  });
}
