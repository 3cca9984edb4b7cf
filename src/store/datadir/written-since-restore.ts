// Whether restored data are still as they were restored. The WAL decides: it has the writes that are not in the store
// yet, and changes of users and leases, which do not raise the revision.
import { mkdtemp, readdir, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { MemberPaths } from "../../platform/host/index.ts";
import { type Entry, EntryType } from "../../raft/index.ts";
import { etcdserverpb } from "../../wire/protobuf/index.ts";
import { decodeClusterRequest, decodeV2Request } from "../membership/index.ts";
import { decodeLogRequest } from "../snapshot/index.ts";
import { copyLog } from "./copied-log.ts";
import type { MemberTools } from "./data-dir.ts";
import { firstTerm } from "./restore-member.ts";

/** Reads a copy, so the member may be running. True also if the WAL cannot show that nothing was written. */
export async function isWrittenSinceRestore(
  { wal, snap }: Pick<MemberPaths, "wal" | "snap">,
  tools: MemberTools,
): Promise<boolean> {
  const scratch = await mkdtemp(join(tmpdir(), "etcd-restore-"));
  try {
    // Restarts alone do not write enough to fill a segment.
    if ((await readdir(wal)).filter((name) => name.endsWith(".wal")).length > 1) return true;
    const copy = { wal: join(scratch, "wal"), snap: join(scratch, "snap") };
    const logger = { ...tools.logger, info: () => undefined, warn: () => undefined };
    const log = await copyLog({ wal, snap }, copy, { ...tools, logger });
    // A later snapshot hides the entries before it.
    return log.snapshot?.metadata.term !== firstTerm || log.entriesAfter(0).some(isWrite);
  } catch {
    return true;
  } finally {
    await rm(scratch, { recursive: true, force: true });
  }
}

/** Everything except the entries of elections, starts, logins and health checks. */
function isWrite(entry: Entry): boolean {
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
