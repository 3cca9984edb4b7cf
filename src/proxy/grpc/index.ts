export { Cluster } from "./cluster/cluster.ts";
export { grpcProxy } from "./command.ts";
export { plainMethods } from "./services/plain-methods.ts";
