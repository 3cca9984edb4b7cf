export type { AuditOutput } from "./audit-log.ts";
export { createClientServer } from "./client-server.ts";
export type { Limits, LimitsTable, PrefixLimits } from "./user-limits/limits-table.ts";
export { UserLimits } from "./user-limits/user-limits.ts";
