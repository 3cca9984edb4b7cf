// A reverse proxy to all members of a cluster: --proxy=on.
export { decodeKnownCluster, encodeKnownCluster } from "./members/known-cluster.ts";
export { ClusterProxy, type ProxyOptions, type ProxyWorld } from "./proxy.ts";
