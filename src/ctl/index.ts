export { runEtcdctl } from "./commands.ts";
/** For the console of a member. etcdctl starts without it. */
export const loadMemberReports = () => import("./console/reports.ts");
