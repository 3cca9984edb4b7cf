export { listAcceptedLosses, removeAcceptedLosses } from "./accepted-losses.ts";
export { findExchange, finishExchange, incoming, repaired, writeExchange } from "./exchange.ts";
export type { MemberState, PeerAddresses } from "./member-state.ts";
export { claimRecovery, endRecovery } from "./recovery.ts";
export { StateRecord } from "./state-record.ts";
