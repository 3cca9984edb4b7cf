// Discovery of etcd client endpoints from a domain's SRV records.
export { findClientRecords, formatRecordUrl } from "./client-records.ts";
export { type Discovery, discoverServers } from "./discover-servers.ts";
