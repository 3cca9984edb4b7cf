// Finds where the recording continues after a backup.
import { rename, rm } from "node:fs/promises";
import { join } from "node:path";
import { hostDisk, makeNamesDurable } from "../../platform/host/index.ts";
import type { mvccpb } from "../../wire/protobuf/index.ts";
import type { Backup } from "./backup-directory.ts";
import { backupStem, type ChangeFrame, ChangeWriter, changeFilePath, readFrames } from "./change-file.ts";
import { listChangeFiles, selectPreviousFiles } from "./recorded.ts";

export interface ResumePosition {
  /** The last recorded revision, or that of the backup. */
  readonly last: number;
  /** The events of revision `last`, or none if the newest change file does not contain them. */
  readonly lastEvents: readonly mvccpb.Event[];
  /** The change file to append to, or undefined if nothing was recorded yet. */
  readonly file: { readonly path: string; readonly end: number; readonly clusterId: bigint } | undefined;
}

/** @param historySinceMs - the changes of backups before this time are those of another history */
export async function findResumePosition(
  directory: string,
  { backup, historySinceMs }: { readonly backup: Backup; readonly historySinceMs: number },
): Promise<ResumePosition> {
  const stem = backupStem(backup.name);
  const files = await listChangeFiles(directory);
  const newest = files.findLast((file) => file.backup === stem);
  if (newest !== undefined) return readPosition(join(directory, newest.name), newest.firstRevision);
  const previous = selectPreviousFiles(files, { backup, historySinceMs });
  // Nothing is recorded meanwhile, so reading a whole day of changes could let a compaction cause a gap. The backup has
  // everything that earlier files have, including the leases that are still in use.
  const first = previous.findLastIndex(({ firstRevision }) => firstRevision <= backup.revision);
  const paths = previous.slice(Math.max(first, 0)).map(({ name }) => join(directory, name));
  const carried = await carryOver(paths, { directory, backup });
  if (carried !== undefined) return readPosition(carried, backup.revision + 1);
  return { last: backup.revision, lastEvents: [], file: undefined };
}

/** Whether the changes that were recorded before the backup reach its revision. */
export async function isReachedByChanges(directory: string, { name, revision }: Backup): Promise<boolean> {
  const file = (await listChangeFiles(directory)).findLast(({ backup }) => backup < backupStem(name));
  return file !== undefined && (await readPosition(join(directory, file.name), file.firstRevision)).last >= revision;
}

async function readPosition(path: string, firstRevision: number): Promise<ResumePosition> {
  let [end, clusterId] = [0, 0n];
  let events: readonly mvccpb.Event[] = [];
  for await (const found of readFrames(path)) {
    end = found.end;
    if (found.frame.kind === "begin") clusterId = found.frame.clusterId;
    if (found.frame.kind === "changes") events = found.frame.events;
  }
  const last = events.at(-1)?.kv?.modRevision ?? firstRevision - 1;
  const lastEvents = events.filter(({ kv }) => kv!.modRevision === last);
  return { last, lastEvents, file: end === 0 ? undefined : { path, end, clusterId } };
}

function lastRevisionIn(frame: ChangeFrame): number | undefined {
  return frame.kind === "changes" ? frame.events.at(-1)?.kv?.modRevision : undefined;
}

/**
 * Copies the changes after the backup's revision from the previous backup's files, where they were recorded while the
 * backup ran. Copying keeps their timestamps, and works even if the server has compacted them. The new file is renamed
 * into place when it is complete.
 * @returns the path of the new file, or undefined if there are no such changes
 */
async function carryOver(
  paths: readonly string[],
  { directory, backup }: { readonly directory: string; readonly backup: Backup },
): Promise<string | undefined> {
  const { revision: after } = backup;
  const path = changeFilePath(directory, { backup: backupStem(backup.name), firstRevision: after + 1 });
  const unfinished = `${path}.partial`;
  let writer: ChangeWriter | undefined;
  let clusterId = 0n;
  let last = 0;
  let reachedMs: number | undefined;
  for (const from of paths) {
    for await (const { frame } of readFrames(from)) {
      if (frame.kind === "begin") {
        clusterId = frame.clusterId;
        last = Math.max(last, frame.after);
        continue;
      }
      last = lastRevisionIn(frame) ?? last;
      if (last <= after) {
        if (last === after && frame.kind !== "lease") reachedMs ??= frame.atMs;
        if (frame.kind !== "lease") continue;
      }
      if (writer === undefined) {
        writer = await ChangeWriter.create(unfinished, { kind: "begin", clusterId, after });
      }
      if (reachedMs !== undefined && frame.kind !== "lease") {
        await writer.append([{ kind: "quiet", atMs: reachedMs }]);
        reachedMs = undefined;
      }
      await writer.append([frame.kind === "changes" ? laterThan(after, frame) : frame]);
    }
  }
  if (writer === undefined) return undefined;
  await writer.close();
  if (last <= after) {
    await rm(unfinished);
    return undefined;
  }
  await rename(unfinished, path);
  await makeNamesDurable(hostDisk(), path);
  return path;
}

function laterThan(after: number, frame: ChangeFrame & { readonly kind: "changes" }): ChangeFrame {
  return { ...frame, events: frame.events.filter(({ kv }) => kv!.modRevision > after) };
}
