import type { Namespace } from "../../../client/namespace/index.ts";
import { conversionsTo } from "../../../client/namespace/index.ts";
import type { Clock, MemoryBudget } from "../../../platform/base/index.ts";
import type { Metrics } from "../../../platform/host/index.ts";
import type { ServerMethod } from "../../../wire/grpc/index.ts";
import { type MethodDescriptor, services } from "../../../wire/protobuf/index.ts";
import { keepAliveMethod, watchMethod } from "../../core/index.ts";
import type { Cluster } from "../cluster/cluster.ts";
import { proxyLimits } from "../limits.ts";
import { converting, forwarded, passed, relayed } from "./forwarding.ts";
import { KeyValue } from "./key-value.ts";
import { withOwnershipCheck } from "./leased-keys.ts";
import { type MessageLog, withStreamLog } from "./message-log.ts";
import type { OwnedKeys } from "./owned-keys.ts";
import { shareWatches } from "./shared-watches.ts";
import { watchLayer } from "./watch-layer.ts";

const { Watch } = services["etcdserverpb.Watch"];
const { LeaseKeepAlive } = services["etcdserverpb.Lease"];
const { MemberList } = services["etcdserverpb.Cluster"];

/** The services that the proxy serves, as in upstream etcd. */
export const servedMethods: readonly MethodDescriptor[] = [
  services["etcdserverpb.KV"],
  services["etcdserverpb.Watch"],
  services["etcdserverpb.Lease"],
  services["etcdserverpb.Cluster"],
  services["etcdserverpb.Maintenance"],
  services["etcdserverpb.Auth"],
  services["v3electionpb.Election"],
  services["v3lockpb.Lock"],
].flatMap((service) => Object.values<MethodDescriptor>(service));

interface ServiceDeps {
  readonly cluster: Cluster;
  readonly namespace: Namespace;
  readonly clock: Clock;
  readonly metrics: Metrics;
  readonly budget: MemoryBudget;
  /** This is set only with --experimental-leasing-prefix. */
  readonly leasing: { readonly prefix: string; readonly owned: OwnedKeys } | undefined;
  /** If this is set, requests and responses are logged. */
  readonly messages: MessageLog | undefined;
  /** Creates the handler for Cluster.MemberList. */
  readonly memberList: (forward: KeyValue["forward"]) => ServerMethod;
}

export function allMethods(deps: ServiceDeps): ServerMethod[] {
  const { cluster, clock, namespace, memberList, messages, metrics, leasing, budget } = deps;
  const { pool, identify } = cluster;
  const {
    etcd_grpc_proxy_cache_hits_total: hits,
    etcd_grpc_proxy_cache_misses_total: misses,
    etcd_grpc_proxy_cache_keys_total: held,
    etcd_grpc_proxy_watchers_coalescing_total: shared,
    etcd_grpc_proxy_events_coalescing_total: repeated,
  } = metrics.etcd;
  const keyValue = new KeyValue({
    ...deps,
    metrics: { hit: () => hits.inc(), missed: () => misses.inc(), holds: (entries) => held.set(entries) },
  });
  const revisionBytesMax = budget.fullBytes * proxyLimits.revisionShare;
  const layer = namespace.isWhole ? undefined : watchLayer({ namespace, revisionBytesMax });
  const renewals = keepAliveMethod({ pool, identify, intervalMs: proxyLimits.renewalIntervalMs });
  const share = shareWatches({
    pool,
    budgetBytes: budget.fullBytes,
    metrics: { shared: (change) => shared.inc(change), repeated: (count) => repeated.inc(count) },
  });
  const watches = watchMethod({ pool, identify, layer, share, outlastsOutages: true });
  const conversions = conversionsTo(namespace);
  const named = converting(keyValue.forward, conversions);
  const forward =
    leasing === undefined ? named : withOwnershipCheck(leasing.prefix, { clock, forward: named, owned: leasing.owned });
  const special = new Map<string, ServerMethod>([
    [LeaseKeepAlive.path, withStreamLog(renewals, LeaseKeepAlive, messages?.of(LeaseKeepAlive))],
    [MemberList.path, memberList(keyValue.forward)],
    [Watch.path, withStreamLog(watches, Watch, messages?.of(Watch))],
  ]);
  return servedMethods.map((method) => {
    const own = special.get(method.path);
    if (own !== undefined) return own;
    const log = messages?.of(method);
    const conversion = conversions.get(method.path);
    if (method.responseStream) return relayed(method, cluster, { conversion, log });
    const isRead = conversion !== undefined || leasing !== undefined || log !== undefined;
    return isRead ? forwarded(method, forward, log) : passed(method, keyValue.pass);
  });
}
