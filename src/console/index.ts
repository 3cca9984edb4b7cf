export { queryProxies } from "../admin/cluster/list-proxies.ts";
export { fetchCounters } from "./backend/activity.ts";
export { ClusterConsoleApi } from "./backend/cluster-api.ts";
export {
  type ConsoleApi,
  consoleHandler,
  forbidden,
  type Visitor,
  withSecurityHeaders,
} from "./backend/console-handler.ts";
export { isProtectedEnough } from "./backend/endpoint-protection.ts";
export { callGateway } from "./backend/gateway-calls.ts";
export { listLeases } from "./backend/leases.ts";
export { PageFiles, pageHeaders } from "./backend/page-files.ts";
export {
  backupVariableName,
  findBackupDirectory,
  listBackups,
  runDoctor,
} from "./backend/reports.ts";
export { checkRequestOrigin } from "./backend/same-site.ts";
export { toConsoleCertificate, toConsoleMembers } from "./backend/shown-facts.ts";
export { findWriters } from "./backend/writers.ts";
export type * from "./contract.ts";
export { consoleHeader, sessionParameter } from "./contract.ts";
