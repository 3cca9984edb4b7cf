// Chooses the state of the backend that a salvage starts from, and the log entries that follow it.
import { type Clock, type Disk, isMissingFile, isUnreadable } from "../../../platform/base/index.ts";
import type { Entry } from "../../../raft/index.ts";
import {
  type ConsistentIndex,
  type DatabaseRemains,
  emptyDatabase,
  readRemains,
} from "../../../store/backend/index.ts";
import { type KeySurvey, surveyKeys } from "../../../store/mvcc/index.ts";
import { writesV2Key } from "../../../store/snapshot/index.ts";
import {
  readPastDamage,
  readSnapshotMarks,
  restoreTerm,
  WalCorruptionError,
  WalMissingError,
} from "../../../store/wal/index.ts";

export interface SalvageLocation {
  readonly disk: Disk;
  readonly clock: Clock;
  readonly dirs: { readonly store: string; readonly wal: string };
}

export interface SalvageSource {
  readonly database: DatabaseRemains;
  readonly survey: KeySurvey;
  readonly entries: readonly Entry[];
  /** Entries after the database's position may be missing. */
  readonly lacksEntries: boolean;
}

/** Prefers a source that loses nothing. @throws {Error} if there is no data at all */
export async function chooseSource(location: SalvageLocation): Promise<SalvageSource> {
  const { disk, clock, dirs } = location;
  const [latest, ...others] = await readRemains(disk, dirs.store);
  const source = await readSource(latest!, location);
  if (isLossless(source)) return source;
  const marks = await readSnapshotMarks(disk, { dir: dirs.wal, clock }).catch(ignoreDamage);
  // The WAL of a restored member begins at index 1 too, but its data comes from a snapshot of the first term.
  const isAllLogged = marks?.every(({ term }) => term !== restoreTerm);
  for (const database of isAllLogged ? [...others, emptyDatabase] : others) {
    const other = await readSource(database, location);
    if (database === emptyDatabase && latest!.position.index > 0 && other.entries.some(writesV2Key)) break;
    if (isLossless(other) && findEnd(other) >= Math.max(1, findEnd(source))) return other;
  }
  const start = source.lacksEntries ? marks?.find(({ index }) => index > findEnd(source)) : undefined;
  const entries = source.entries.concat((start && (await readLog(start, location))?.entries) ?? []);
  if (latest!.position.index + source.survey.newest.size + entries.length > 0) return { ...source, entries };
  throw new Error(`Cannot salvage anything from ${dirs.store} and ${dirs.wal}; check the paths, or restore a backup`);
}

function findEnd({ database, entries }: SalvageSource): number {
  return database.position.index + entries.length;
}

function isLossless({ database, survey, lacksEntries }: SalvageSource): boolean {
  if (lacksEntries || database.inexact.size > 0 || survey.gaps.length > 0) return false;
  return survey.newest.values().every(({ state }) => state === "verified");
}

async function readSource(database: DatabaseRemains, location: SalvageLocation): Promise<SalvageSource> {
  const { position, inexact, segments, damage } = database;
  const { entries = [], loss } = (await readLog(position, location)) ?? {};
  const lacksEntries = loss !== "none" && loss !== "vote";
  // If LevelDB has lost its latest batches, the segments have more than it describes.
  const mayBeAhead = lacksEntries && (entries.length === 0 || damage.length > 0);
  const mayBeRewritten = segments.some(({ hasFile }) => !hasFile) && segments.some(({ descriptor }) => !descriptor);
  const isUnbounded = inexact.has("segments") || inexact.has("meta") || mayBeAhead || mayBeRewritten;
  return { database, entries, lacksEntries, survey: await surveyKeys(database, isUnbounded) };
}

function readLog(start: ConsistentIndex, { disk, clock, dirs }: SalvageLocation) {
  return readPastDamage(disk, { dir: dirs.wal, clock, start }).catch(ignoreDamage);
}

function ignoreDamage(error: unknown): undefined {
  if (error instanceof WalCorruptionError || error instanceof WalMissingError) return;
  if (!isUnreadable(error) && !isMissingFile(error)) throw error;
}
