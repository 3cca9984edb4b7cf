export { ClusterGateway } from "./cluster-gateway.ts";
export { serveCluster } from "./serve-cluster.ts";
