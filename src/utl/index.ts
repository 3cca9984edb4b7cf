/** What a server does with a data directory of upstream etcd. Only loaded if there is one. */
export const officialData = () => import("./import-member.ts");
/** Only loaded by `etcdctl migrate`. */
export const v2Migration = async () => ({
  ...(await import("./migrate.ts")),
  ...(await import("./data-dir.ts")),
});
export { runEtcdutl } from "./commands.ts";
/** The test restore of backups. Only loaded by those who create one. */
export const snapshotTest = async () => ({
  ...(await import("./snapshot.ts")),
  ...(await import("./data-dir.ts")),
});
export { restore as snapshotRestore, status as snapshotStatus } from "./commands.ts";
/** Restores to a revision. Only loaded by those who do that. */
export const pointRestore = async () => ({
  ...(await import("./point-restore.ts")),
  ...(await import("./data-dir.ts")),
});
/** Members as recorded on a disk, or told by a peer. Only loaded by commands on whole clusters. */
export const memberLists = () => import("./data-dir.ts");
export type { Point, RecordedRevision, RestoredPoint } from "./point-restore.ts";
export type { TestRestore } from "./snapshot.ts";
