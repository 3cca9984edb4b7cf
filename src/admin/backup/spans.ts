// Which revisions each backup reaches with the changes that were recorded after it.
import { join } from "node:path";
import { pathExists } from "../../platform/host/index.ts";
import { type Backup, isInOrder, listBackups, parseBackups } from "./backup-directory.ts";
import { backupStem, type ChangeFileName, parseChangeFileName, readFrames } from "./change-file.ts";
import { findChain, groupPieces } from "./change-pieces.ts";
import { withoutEncryptedSuffix } from "./encryption.ts";
import { listChangeFiles } from "./recorded.ts";

export interface Span {
  readonly backup: Backup;
  /** The last revision that can be restored from it. */
  readonly lastRevision: number;
  /** Until when changes are recorded. The names of copies do not tell. */
  readonly untilMs?: number | undefined;
}

type Recording = ChangeFileName & Omit<Span, "backup">;

/** The spans of a series, newest first, from the names of its copies. */
export function listCopiedSpans(names: readonly string[]): Span[] {
  const recordings = [...groupPieces(names)].map(([file, pieces]) => ({
    ...parseChangeFileName(file)!,
    lastRevision: findChain(pieces, Number.POSITIVE_INFINITY).at(-1)?.revision ?? 0,
  }));
  return joinSpans(parseBackups(names.map(withoutEncryptedSuffix)), recordings);
}

/** The spans of a backup directory, newest first. This reads the last change file of each backup. */
export async function listLocalSpans(directory: string): Promise<Span[]> {
  if (!(await pathExists(directory))) return [];
  const files = await listChangeFiles(directory);
  const recordings: Recording[] = [];
  for (const [n, file] of files.entries()) {
    const next = files[n + 1];
    const end =
      next?.backup === file.backup ? { lastRevision: next.firstRevision - 1 } : await readEnd(directory, file);
    recordings.push({ ...file, ...end });
  }
  return joinSpans(await listBackups(directory), recordings);
}

async function readEnd(directory: string, { name, firstRevision }: ChangeFileName): Promise<Omit<Span, "backup">> {
  let lastRevision = firstRevision - 1;
  let untilMs: number | undefined;
  for await (const { frame } of readFrames(join(directory, name))) {
    if (frame.kind === "changes") lastRevision = frame.events.at(-1)!.kv!.modRevision;
    if ("atMs" in frame) untilMs = frame.atMs;
  }
  return { lastRevision, untilMs };
}

/** The changes of a snapshot that is gone continue the backup before it. */
function joinSpans(backups: readonly Backup[], recordings: readonly Recording[]): Span[] {
  return backups.map((backup, n) => {
    let span: Span = { backup, lastRevision: backup.revision };
    const [from, next] = [backupStem(backup.name), backups.slice(0, n).findLast(isInOrder)];
    for (const { backup: stem, firstRevision, lastRevision, untilMs } of isInOrder(backup) ? recordings : []) {
      const isOwn = stem >= from && (next === undefined || stem < backupStem(next.name));
      if (isOwn && firstRevision <= span.lastRevision + 1 && lastRevision >= span.lastRevision) {
        span = { backup, lastRevision, untilMs };
      }
    }
    return span;
  });
}
