// Chooses the state of the backend that a salvage starts from, and the log entries that follow it.
import { type Clock, type Disk, isMissingFile, isUnreadable } from "../../../platform/base/index.ts";
import { type Entry, EntryType } from "../../../raft/index.ts";
import {
  type ConsistentIndex,
  type DatabaseRemains,
  emptyDatabase,
  readRemains,
} from "../../../store/backend/index.ts";
import { type KeySurvey, surveyKeys } from "../../../store/mvcc/index.ts";
import { writesV2Key } from "../../../store/snapshot/index.ts";
import { readLogRemains, readPastDamage, WalCorruptionError, WalMissingError } from "../../../store/wal/index.ts";
import { skipApplied } from "./skip-applied.ts";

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
  /** That many of the entries follow the database's position without a gap. */
  readonly contiguousLength: number;
  /** The entries after the last gap, if the WAL has one before its end. */
  readonly tail?: readonly Entry[];
}

/**
 * Prefers a source that loses nothing.
 * @returns also the highest revision in any segment, which a complete log must reach
 * @throws {Error} if there is no data at all
 */
export async function chooseSource(location: SalvageLocation): Promise<SalvageSource & { readonly revision: number }> {
  const { disk, clock, dirs } = location;
  const [latest, ...others] = await readRemains(disk, dirs.store);
  let source = await readSource(latest!, location);
  const whole = source.survey.isUnbounded ? source.survey : await surveyKeys(latest!, true);
  const { revision } = whole;
  if (isLossless(source)) return { ...source, revision };
  const remains = await readLogRemains(disk, { dir: dirs.wal, clock, afterIndex: findEnd(source) }).catch(ignoreDamage);
  for (const database of remains?.isRestored === false ? [...others, emptyDatabase] : others) {
    const other = await readSource(database, location);
    if (database === emptyDatabase && latest!.position.index > 0 && other.entries.some(writesV2Key)) break;
    if (isLossless(other) && findEnd(other) >= Math.max(1, findEnd(source))) return { ...other, revision };
    // Without a backend, the entries up to the first gap still have the effect that they had in the cluster.
    if (database === emptyDatabase && latest!.position.index + whole.newest.size === 0 && other.entries.length > 0)
      source = { ...other, database: { ...database, damage: [`${dirs.store} has no usable data`] } };
  }
  const { entries: later = [], tailLength = 0 } = remains ?? {};
  const tail = later.slice(later.length - tailLength);
  let { survey } = source;
  // An entry makes at most one revision. If those before the gap cannot reach the segments, these have later writes.
  if (source.lacksEntries && revision > survey.revision + (later.length > 0 ? 0 : source.entries.length))
    survey = whole;
  // A change of the members may not apply after a gap, and a restore replaces them anyway.
  const blank = { type: EntryType.normal, data: Buffer.alloc(0) };
  const all = [...source.entries, ...later.map((one) => (one.type === EntryType.normal ? one : { ...one, ...blank }))];
  const entries = survey.isUnbounded ? skipApplied(all, survey, source.lacksEntries ? tailLength : all.length) : all;
  if (latest!.position.index + survey.newest.size + entries.length > 0)
    return { ...source, survey, entries, tail, revision };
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
  const { position, inexact, segments } = database;
  const { entries = [], loss } = (await readLog(position, location)) ?? {};
  const lacksEntries = loss !== "none" && loss !== "vote";
  // If LevelDB has lost its latest batches, garbage collection may have replaced the segments that it describes.
  const mayBeRewritten = segments.some(({ hasFile }) => !hasFile) && segments.some(({ descriptor }) => !descriptor);
  const isUnbounded = inexact.has("segments") || inexact.has("meta") || mayBeRewritten;
  return {
    database,
    entries,
    lacksEntries,
    contiguousLength: entries.length,
    survey: await surveyKeys(database, isUnbounded),
  };
}

function readLog(start: ConsistentIndex, { disk, clock, dirs }: SalvageLocation) {
  return readPastDamage(disk, { dir: dirs.wal, clock, start, doubtsEnd: true }).catch(ignoreDamage);
}

function ignoreDamage(error: unknown): undefined {
  if (error instanceof WalCorruptionError || error instanceof WalMissingError) return;
  if (!isUnreadable(error) && !isMissingFile(error)) throw error;
}
