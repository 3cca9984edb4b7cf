export { restore as snapshotRestore, runEtcdutl, status as snapshotStatus } from "./commands.ts";

/** Only loaded by `etcdctl migrate`. */
export const loadV2Migration = () => import("./migrate.ts");
