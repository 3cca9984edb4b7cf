export { exchange, type PeerDialer, type PeerRoutes, peerDialer } from "./http/client.ts";
export { renewalBatchesMax, renewalsPerBatchMax } from "./limits.ts";
export type * from "./port.ts";
export type { PeerMetrics, PeerProbe, ProbeListener } from "./port.ts";
export { createRepairingServer, fetchDataPosition, fetchDataReport } from "./queries/data-report.ts";
export { fetchMembers, fetchVersion } from "./queries/queries.ts";
export { SharedCaRejection, sendSharedCa } from "./queries/shared-ca.ts";
export { fetchPeerStore } from "./snapshots/store-recovery.ts";
export { createTransport, type ServedTransport } from "./transport.ts";
