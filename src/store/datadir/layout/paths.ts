import { join } from "node:path";
import { markerNames } from "../../../platform/base/index.ts";

export interface MemberPaths {
  readonly wal: string;
  readonly snap: string;
  /** The appliance's key space: it distinguishes its data directories from those of upstream etcd. */
  readonly store: string;
  /** Upstream etcd's key space, a bbolt file. */
  readonly upstreamStore: string;
}

/** A JSON file in a restored data directory that records the source of the restore. */
export function restoreNotePath(dataDir: string): string {
  return join(dataDir, "member", markerNames.restored);
}

/** @param walDir `--wal-dir`; empty if the WAL is in the data directory */
export function memberPaths(dataDir: string, walDir = ""): MemberPaths {
  const member = join(dataDir, "member");
  return {
    wal: walDir === "" ? join(member, "wal") : walDir,
    snap: join(member, "snap"),
    store: join(member, "store"),
    upstreamStore: join(member, "snap", "db"),
  };
}
