// The servers that a domain names for clients of etcd, in its SRV records.
export { findClientRecords, urlOf } from "./client-records.ts";
export { type Discovery, discoverServers } from "./discover-servers.ts";
