// `etcd-appliance-client` and `etcd-appliance/client`: these exports are stable across releases. See
// docs/reference/client.md. scripts/build/client-package.ts also lists those that are values.
export type * from "./admin-types.ts";
export { Client } from "./client.ts";
export type * from "./client-options.ts";
export { EtcdError, type EtcdErrorCode, type EtcdErrorFacts, type Retry } from "./error.ts";
export type * from "./lease-types.ts";
export { compare, op } from "./transaction.ts";
export type * from "./transaction-types.ts";
export type * from "./types.ts";
export type * from "./watch-types.ts";
