// `etcd-appliance/testing`: a member for the tests of other projects. docs/client.md is its manual.
export { startEtcd } from "./start-etcd.ts";
export type * from "./types.ts";
