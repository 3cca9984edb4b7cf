// `etcd-appliance/testing`: a member for the tests of other projects. See docs/reference/client.md.
export { startEtcd } from "./start-etcd.ts";
export type * from "./types.ts";
