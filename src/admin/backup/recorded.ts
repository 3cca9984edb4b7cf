// Reads what was recorded after a backup, and chooses the point that a restore reaches.
import { type FileHandle, readdir } from "node:fs/promises";
import { join } from "node:path";
import { openTrusted } from "../../platform/host/index.ts";
import type { Point, RecordedRevision } from "../../store/datadir/index.ts";
import type { mvccpb } from "../../wire/protobuf/index.ts";
import { type Backup, isInOrder, parseBackupName, parseBackups } from "./backup-directory.ts";
import {
  backupStem,
  type ChangeFileName,
  type ChangeFrame,
  decodeFrame,
  parseChangeFileName,
  type RawFrame,
  readBlocks,
  readOpenBlocks,
} from "./change-file.ts";
import { findBases, findEnd, findRivals, type History, splitAtRecentRestore, splitHistories } from "./histories.ts";
import { clockErrorMsMax } from "./limits.ts";
import { findRevisionAt, formatGap, formatTime, selectTimeWindow } from "./revision-at-time.ts";
import { readClusterState } from "./state-files.ts";

/** A small batch is replayed before the garbage collector would have to copy it. */
const revisionsPerBatch = 64;

/** Lists the change files, ordered by backup and then by first revision. */
export async function listChangeFiles(directory: string): Promise<ChangeFileName[]> {
  const names = await readdir(directory);
  return names.sort().flatMap((name) => parseChangeFileName(name) ?? []);
}

/** The cluster's progress at a point in time. */
interface Progress {
  readonly atMs: number;
  /** Whole revisions, in order; empty if nothing was written. */
  readonly revisions: readonly RecordedRevision[];
  /** Whether the revisions were written at an unknown time since the previous `Progress`. */
  readonly isLate: boolean;
}

interface ProgressOptions {
  readonly onLease?: (lease: ChangeFrame & { readonly kind: "lease" }) => void;
  /** The change files by path, in order, if they are open already. */
  readonly opened?: ReadonlyMap<string, FileHandle> | undefined;
}

/** Returns the change files of the previous backup, unless it was made before the last restore or recovery. */
export function selectPreviousFiles(
  files: readonly ChangeFileName[],
  { backup, historySinceMs }: { readonly backup: Backup; readonly historySinceMs: number },
): ChangeFileName[] {
  const previous = files.findLast((file) => file.backup < backupStem(backup.name))?.backup;
  const isContinued = (parseBackupName(`${previous}.db`)?.takenAtMs ?? 0) >= historySinceMs;
  return isContinued ? files.filter((file) => file.backup === previous) : [];
}

interface Base extends Backup {
  /** The change files from this stem on are of another history. */
  readonly end?: string | undefined;
}

/**
 * The paths of the change files of this backup and of later ones, in order. Until the recorder notices a backup, the
 * changes after it go to the files of the previous one.
 */
async function listFilesAfter(directory: string, backup: Base): Promise<string[]> {
  const files = await listChangeFiles(directory);
  const later = files.filter((file) => file.backup >= backupStem(backup.name));
  const state = later.length === 0 ? await readClusterState(directory) : undefined;
  const isLatest = state?.backup === backup.name;
  const found = isLatest ? selectPreviousFiles(files, { backup, historySinceMs: state.historySinceMs }) : later;
  return found
    .filter((file) => backup.end === undefined || file.backup < backup.end)
    .map(({ name }) => join(directory, name));
}

/**
 * Yields everything that was recorded after the backup, including what is in the change files of later backups.
 * Each block is decoded as it is iterated, and must be finished before the next one.
 * @throws {Error} that names the missing revisions, if the recording has a gap
 */
async function* progressAfter(
  directory: string,
  backup: Backup,
  { onLease, opened }: ProgressOptions = {},
): AsyncGenerator<Iterable<Progress>> {
  let last = backup.revision;
  let lastMs: number | undefined;
  let clusterId: bigint | undefined;
  let isReached = false;
  let isOtherCluster = false;
  for (const path of opened?.keys() ?? (await listFilesAfter(directory, backup))) {
    const file = opened?.get(path);
    for await (const block of file === undefined ? readBlocks(path) : readOpenBlocks(file)) {
      yield decodeBlock(block);
      if (isOtherCluster) return;
    }
  }

  function* decodeBlock(block: readonly RawFrame[]): Generator<Progress> {
    for (const raw of block) {
      const frame = decodeFrame(raw);
      if (frame.kind === "begin") {
        clusterId ??= frame.clusterId;
        isOtherCluster = frame.clusterId !== clusterId;
        if (isOtherCluster) return;
        isReached ||= frame.after >= backup.revision;
        continue;
      }
      if (frame.kind === "lease") {
        onLease?.(frame);
        continue;
      }
      isReached ||= frame.kind === "changes" && (frame.events.at(-1)?.kv?.modRevision ?? 0) >= backup.revision;
      if (!isReached) continue;
      const { atMs } = frame;
      const isLate = frame.kind === "changes" && frame.isLate;
      const all = frame.kind === "changes" ? groupByRevision(frame.events) : [];
      const revisions = all.filter(({ revision }) => revision > last);
      // This frame repeats a time span that the change file of an earlier backup has already covered.
      if (revisions.length === 0 && atMs < (lastMs ?? 0)) continue;
      const next = revisions[0]?.revision ?? last + 1;
      if (next !== last + 1) throw new Error(formatGap({ from: last + 1, to: next - 1, lastMs, atMs }));
      last = revisions.at(-1)?.revision ?? last;
      lastMs = atMs;
      yield { atMs, revisions, isLate };
    }
  }
}

function groupByRevision(events: readonly mvccpb.Event[]): RecordedRevision[] {
  const revisions: { revision: number; events: mvccpb.Event[] }[] = [];
  for (const event of events) {
    const revision = event.kv!.modRevision;
    const current = revisions.at(-1);
    if (current?.revision === revision) current.events.push(event);
    else revisions.push({ revision, events: [event] });
  }
  return revisions;
}

export type RestoreTarget =
  | { readonly kind: "latest" }
  | { readonly kind: "revision"; readonly revision: number }
  /** Includes all writes up to this time. */
  | { readonly kind: "time"; readonly atMs: number };

export interface ChosenPoint {
  readonly backup: Backup;
  readonly revision: number;
  /** When the cluster is known to have been at this revision; undefined if only the backup's time is known. */
  readonly atMs: number | undefined;
  readonly point: Point;
}

/** Returns the backup from which changes are replayed to reach the target. `backups` must be sorted newest first. */
export function findBase(backups: readonly Backup[], target: RestoreTarget): Backup | undefined {
  return backups.find(
    (backup) => isInOrder(backup) && (target.kind !== "revision" || backup.revision <= target.revision),
  );
}

/**
 * @param options.elsewhere - the names of further files, whose snapshots the caller can fetch
 * @throws {Error} that says which points are available instead
 */
export async function choosePoint(
  directory: string,
  target: RestoreTarget,
  { elsewhere = [] }: { readonly elsewhere?: readonly string[] } = {},
): Promise<ChosenPoint> {
  const local = await readdir(directory).catch((error: NodeJS.ErrnoException) => {
    if (error.code === "ENOENT") return [];
    throw new Error(`cannot read the backups: ${error.message}`, { cause: error });
  });
  const names = [...local, ...elsewhere];
  const backups = parseBackups(names).map((backup, _, all): Base => ({ ...backup, end: findEnd(all, backup) }));
  if (backups.length === 0) throw new Error(`${directory} has no backup`);
  if (target.kind === "time") return atUnambiguousTime(directory, { names, backups }, target.atMs);
  if (target.kind === "latest")
    await rejectRivals(directory, (await findRehearsal(directory, backups)) ?? findRivals(backups), backups);
  const base = findBase(backups, target);
  // A stale backup is used only for a revision that the base backup and its recorded changes do not reach.
  const stale = backups
    .slice(0, base && backups.indexOf(base))
    .filter((backup) => !isInOrder(backup) && (target.kind === "latest" || backup.revision === target.revision))
    .sort((a, b) => b.revision - a.revision)[0];
  const fallback = stale && chosen(directory, stale, { revision: stale.revision, atMs: undefined });
  if (target.kind === "revision") {
    return atRevision(directory, backups, target.revision).catch((error: unknown) => fallback ?? Promise.reject(error));
  }
  if (base === undefined) return fallback!;
  const reached = await findLastRecorded(directory, base);
  return fallback !== undefined && fallback.revision > reached.revision ? fallback : chosen(directory, base, reached);
}

/** The backups are of several histories, and the target does not say which one is meant. */
export class SeveralHistoriesError extends Error {
  override readonly name = "SeveralHistoriesError";
}

/** Returns both histories if a cluster was still recorded after the first backup of its restored copy. */
async function findRehearsal(directory: string, backups: readonly Base[]): Promise<readonly History[] | undefined> {
  const split = splitAtRecentRestore(backups);
  if (split === undefined) return undefined;
  const [restored, original] = split;
  const { atMs = 0 } = await findLastReachable(directory, original[0]!);
  return atMs > restored.at(-1)!.takenAtMs + clockErrorMsMax ? split : undefined;
}

/** @throws {SeveralHistoriesError} */
async function rejectRivals(directory: string, rivals: readonly History[], backups: readonly Base[]): Promise<void> {
  if (rivals.length < 2) return;
  const lines = ["the backups are of different histories, as when a cluster has started empty; choose one:"];
  for (const history of rivals) {
    const [first, last] = [history.at(-1)!, history[0]!];
    const { revision, atMs = last.takenAtMs } = await findLastReachable(directory, last);
    const found = await atRevision(directory, backups, revision).catch(() => undefined);
    const choice =
      found !== undefined && history.includes(found.backup)
        ? `--revision ${revision}`
        : `the file ${last.name}, or an earlier --at, as a later history has the same revision`;
    const times = `${formatTime(first.takenAtMs)} to ${formatTime(atMs)}`;
    lines.push(`  ${times}, revisions ${first.revision} to ${revision}: ${choice}`);
  }
  throw new SeveralHistoriesError(lines.join("\n"));
}

/** Like `findLastRecorded`, but a gap or an unreadable file ends the recording. */
async function findLastReachable(directory: string, backup: Backup): Promise<Reached> {
  let reached: Reached = { revision: backup.revision, atMs: undefined };
  await findLastRecorded(directory, backup, (next) => {
    reached = next;
  }).catch(() => undefined);
  return reached;
}

interface Reached {
  readonly revision: number;
  readonly atMs: number | undefined;
}

async function findLastRecorded(
  directory: string,
  backup: Backup,
  onReached?: (reached: Reached) => void,
): Promise<Reached> {
  let reached: Reached = { revision: backup.revision, atMs: undefined };
  for await (const block of progressAfter(directory, backup)) {
    for (const { revisions, atMs } of block) {
      reached = { revision: revisions.at(-1)?.revision ?? reached.revision, atMs };
      onReached?.(reached);
    }
  }
  return reached;
}

/** Uses the newest history that has the revision. */
async function atRevision(directory: string, backups: readonly Backup[], revision: number): Promise<ChosenPoint> {
  const [newest, ...others] = findBases(backups, revision);
  if (newest === undefined) {
    const oldest = backups.at(-1)!;
    throw new Error(
      `revision ${revision} is before the oldest backup, of ${formatTime(oldest.takenAtMs)} at revision ${oldest.revision}`,
    );
  }
  return replayTo(directory, newest, revision).catch(async (error: unknown) => {
    for (const base of others) {
      const found = await replayTo(directory, base, revision).catch(() => undefined);
      if (found !== undefined) return found;
    }
    throw error;
  });
}

async function replayTo(directory: string, backup: Backup, revision: number): Promise<ChosenPoint> {
  if (backup.revision === revision) return chosen(directory, backup, { revision, atMs: undefined });
  let last = backup.revision;
  for await (const block of progressAfter(directory, backup)) {
    for (const { revisions, atMs, isLate } of block) {
      last = revisions.at(-1)?.revision ?? last;
      if (last >= revision) return chosen(directory, backup, { revision, atMs: isLate ? undefined : atMs });
    }
  }
  throw new Error(
    `revision ${revision} is not in the backups: after the backup of ${formatTime(backup.takenAtMs)} at revision ${backup.revision}, ${last === backup.revision ? "nothing was recorded" : `changes are recorded up to revision ${last}`}`,
  );
}

interface Listing {
  readonly names: readonly string[];
  readonly backups: readonly Base[];
}

/**
 * A time in a later history may be one at which the data was already lost. Not even a running cluster tells which
 * history is meant, because a member that starts empty keeps its cluster ID. The error has the revision instead.
 */
async function atUnambiguousTime(directory: string, listing: Listing, atMs: number): Promise<ChosenPoint> {
  const { backups } = listing;
  const rivals = findRivals(backups.filter(({ takenAtMs }) => takenAtMs <= atMs));
  await rejectRivals(directory, rivals, backups).catch(async (error: Error) => {
    const point = await atTime(directory, listing, atMs).catch(() => undefined);
    const same = point && (await atRevision(directory, backups, point.revision).catch(() => undefined));
    if (same === undefined || same.backup !== point?.backup || !rivals[0]!.includes(same.backup)) throw error;
    const choice = `the first of these, as it was at ${formatTime(atMs)}: --revision ${same.revision}`;
    throw new SeveralHistoriesError(`${error.message}\n  ${choice}`);
  });
  return atTime(directory, listing, atMs);
}

async function atTime(directory: string, { names, backups }: Listing, atMs: number): Promise<ChosenPoint> {
  const stems = selectTimeWindow(names, atMs);
  const files = (await listChangeFiles(directory)).filter(({ backup }) => stems.has(backup));
  const found = await findRevisionAt(atMs, { directory, files });
  const oldestMs = backups.at(-1)!.takenAtMs;
  if (found.kind === "early" && atMs < oldestMs) {
    throw new Error(`${formatTime(atMs)} is before the oldest backup, of ${formatTime(oldestMs)}`);
  }
  if (found.kind !== "found") throw new Error(`cannot determine the revision at ${formatTime(atMs)}: ${found.reason}`);
  const { file, revision } = found.step;
  // A backup made after `file` was started may belong to another history, unless its own changes are in `file`.
  const newest = backups.find(isInOrder)!;
  const isContinued =
    newest.takenAtMs <= atMs && (await listFilesAfter(directory, newest)).includes(join(directory, file.name));
  const candidates = backups.filter(({ name }) => isContinued || backupStem(name) <= file.backup);
  return {
    ...(await atRevision(directory, splitHistories(candidates)[0] ?? candidates, revision)),
    atMs: found.step.atMs,
  };
}

function chosen(directory: string, backup: Backup, { revision, atMs }: Reached): ChosenPoint {
  const terms = new Map<bigint, bigint>();
  let opened: Map<string, FileHandle> | undefined;
  const point: Point = {
    snapshot: join(directory, backup.name),
    async withOpenFiles(work) {
      opened = new Map();
      try {
        const paths = revision === backup.revision ? [] : await listFilesAfter(directory, backup);
        for (const path of paths) opened.set(path, await openTrusted(path));
        return await work();
      } finally {
        for (const file of opened.values()) await file.close();
        opened = undefined;
      }
    },
    async *changes() {
      if (revision === backup.revision) return;
      const onLease = ({ id, term }: { readonly id: bigint; readonly term: bigint }): void => {
        terms.set(id, term);
      };
      for await (const block of progressAfter(directory, backup, { onLease, opened })) {
        const taken: RecordedRevision[] = [];
        for (const { revisions } of block) {
          for (const recorded of revisions) {
            if (recorded.revision <= revision) taken.push(recorded);
            if (recorded.revision >= revision) return yield taken;
          }
          if (taken.length >= revisionsPerBatch) yield taken.splice(0);
        }
        yield taken;
      }
      throw new Error(`revision ${revision} is no longer recorded`);
    },
    leaseTtl: (id) => terms.get(id) || undefined,
  };
  return { backup, revision, atMs, point };
}
