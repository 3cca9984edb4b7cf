// The directory that `ETCDCTL_API=2 etcdctl backup` writes: the v2 keys are in its WAL and snapshot, and its bbolt file
// has little more than the position in the log.

import type { BoltFile } from "../backend/bolt/index.ts";
import { decodeV2State, isNewer, isVersionDecided } from "../membership/index.ts";
import { type CopiedLog, clusterChangeIn } from "./copied-log.ts";
import { memberPaths } from "./layout/index.ts";
import { openStoreFile } from "./store-file.ts";

/** A server creates these buckets at its first start. A v2 backup has none, whereas a damaged store may lack some. */
const serverBuckets = ["key", "lease", "auth"];

export async function isV2BackupStore(bolt: BoltFile): Promise<boolean> {
  const names = await bolt.bucketNames();
  return names.includes("meta") && !serverBuckets.some((name) => names.includes(name));
}

/** Whether the directory is a v2 backup. Returns false if its store cannot be read. */
export async function isV2Backup(dataDir: string): Promise<boolean> {
  const file = await openStoreFile(memberPaths(dataDir).upstreamStore).catch(() => undefined);
  if (file === undefined) return false;
  try {
    return await isV2BackupStore(file.bolt).catch(() => false);
  } finally {
    await file.close();
  }
}

/**
 * An empty v2 event history identifies a snapshot of the appliance, which has no v2 keys. In upstream's snapshots, the
 * history has at least the events that added the members.
 */
const emptyHistory = '"StartIndex":0,"LastIndex":0}';

/**
 * Rejects a v2 backup that cannot contain the v2 keys. The appliance keeps those in its backend, and logs their changes
 * and its cluster version in a form that the backup command drops.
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
