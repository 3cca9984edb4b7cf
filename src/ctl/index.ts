export { runEtcdctl } from "./commands.ts";
/** Lazily loads the reports for a member's console, so that etcdctl starts without them. */
export const loadMemberReports = () => import("./console/reports.ts");
