// The directory that `ETCDCTL_API=2 etcdctl backup` writes: the v2 keys are in its WAL and snapshot, and its bbolt file
// has little more than the position in the log.
import { memberPaths } from "../../platform/host/index.ts";
import type { BoltFile } from "../backend/bolt/index.ts";
import { decodeV2State, isNewer, isVersionDecided } from "../membership/index.ts";
import { type CopiedLog, clusterChangeIn } from "./copied-log.ts";
import { openStoreFile } from "./store-file.ts";

/** A server creates these at its first start. A file that lacks only some of them is damaged. */
const serverBuckets = ["key", "lease", "auth"];

export async function isV2BackupStore(bolt: BoltFile): Promise<boolean> {
  const names = await bolt.bucketNames();
  return names.includes("meta") && !serverBuckets.some((name) => names.includes(name));
}

/** False also if the store cannot be read. */
export async function isV2Backup(dataDir: string): Promise<boolean> {
  const file = await openStoreFile(memberPaths(dataDir).upstreamStore).catch(() => undefined);
  if (file === undefined) return false;
  try {
    return await isV2BackupStore(file.bolt).catch(() => false);
  } finally {
    await file.close();
  }
}

/** Upstream's snapshots have the events that added the members; the appliance's have none, and no v2 keys either. */
const emptyHistory = '"StartIndex":0,"LastIndex":0}';

/**
 * The appliance keeps v2 keys in its backend, and logs their changes in a form that the backup command drops. So does
 * it with its cluster version.
 * @throws {Error} unless the log looks like that of an upstream member with a v2 store
 */
export function checkV2BackupOrigin(dataDir: string, { snapshot, entriesAfter }: CopiedLog): void {
  const logged = entriesAfter(0)
    .map(clusterChangeIn)
    .findLast((change) => change?.kind === "version");
  const version = logged?.version ?? (snapshot && decodeV2State(snapshot.data).clusterVersion) ?? "";
  if (isVersionDecided(version) && isNewer("3.6.0", version) && !snapshot?.data.includes(emptyHistory)) return;
  throw new Error(
    `Cannot import ${dataDir}: this v2 backup was not made from upstream etcd 3.5 or older, so it lacks v2 keys; restore a file of "etcdctl snapshot save" instead`,
  );
}
