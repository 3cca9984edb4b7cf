// This file detects whether restored data has been modified. It reads the WAL instead of the store's revision, because
// the WAL also has unapplied writes, and changes to users and leases, which do not raise the revision.
import { mkdtemp, readdir, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type Entry, EntryType } from "../../raft/index.ts";
import { etcdserverpb } from "../../wire/protobuf/index.ts";
import { decodeClusterRequest, decodeV2Request } from "../membership/index.ts";
import { decodeLogRequest } from "../snapshot/index.ts";
import { copyLog } from "./copied-log.ts";
import type { MemberTools } from "./data-dir.ts";
import type { MemberPaths } from "./layout/index.ts";
import { firstTerm } from "./restore-member.ts";

/** Returns true unless the WAL proves that nothing was written. It reads a copy, so the member may be running. */
export async function isWrittenSinceRestore(
  { wal, snap }: Pick<MemberPaths, "wal" | "snap">,
  tools: MemberTools,
): Promise<boolean> {
  const scratch = await mkdtemp(join(tmpdir(), "etcd-restore-"));
  try {
    // A second segment implies writes, because restarts alone do not fill the first one.
    if ((await readdir(wal)).filter((name) => name.endsWith(".wal")).length > 1) return true;
    const copy = { wal: join(scratch, "wal"), snap: join(scratch, "snap") };
    const logger = { ...tools.logger, info: () => undefined, warn: () => undefined };
    const log = await copyLog({ wal, snap }, copy, { ...tools, logger });
    // A snapshot from after the restore counts as a write, because the entries before it are not read.
    return log.snapshot?.metadata.term !== firstTerm || log.entriesAfter(0).some(isWrite);
  } catch {
    return true;
  } finally {
    await rm(scratch, { recursive: true, force: true });
  }
}

/** Whether the entry changes data. Elections, member starts, logins and health checks do not count. */
export function isWrite(entry: Entry): boolean {
  if (entry.type !== EntryType.normal) return true;
  const found = decodeLogRequest(entry);
  if (found === undefined) return false;
  if (found.kind === "v2") {
    const { method } = found.request;
    return method !== "SYNC" && method !== "QGET" && decodeV2Request(found.request) === undefined;
  }
  const { request } = found;
  if (request.authenticate !== undefined || request.leaseCheckpoint !== undefined) return false;
  if (request.alarm?.action === etcdserverpb.AlarmAction.GET) return false;
  return decodeClusterRequest(request) === undefined;
}
