// How a member without data, or a proxy, finds the cluster it belongs to.
export { FullClusterError } from "./bootstrap-error.ts";
export type { BootstrapDeps } from "./find-cluster.ts";
export { type FoundCluster, findCluster } from "./find-cluster.ts";
export { listUrls } from "./list-urls.ts";
export type { BootstrapQueries } from "./peer-queries.ts";
