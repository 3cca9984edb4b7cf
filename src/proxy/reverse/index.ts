// A reverse proxy to all members of a cluster: --proxy=on.
export { decodeKnownCluster, encodeKnownCluster } from "./members/known-cluster.ts";
export { ClusterProxy, type ProxyDeps, type ProxyOptions } from "./proxy.ts";
