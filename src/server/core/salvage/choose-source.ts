// Chooses the state of the backend that a salvage starts from, and the log entries that follow it.
import { type Clock, type Disk, isMissingFile, isUnreadable } from "../../../platform/base/index.ts";
import { type Entry, EntryType } from "../../../raft/index.ts";
import {
  type ConsistentIndex,
  type DatabaseRemains,
  emptyDatabase,
  readRemains,
} from "../../../store/backend/index.ts";
import { type Key, type KeySurvey, surveyKeys } from "../../../store/mvcc/index.ts";
import { writesV2Key } from "../../../store/snapshot/index.ts";
import {
  type LogRemains,
  readLogRemains,
  readPastDamage,
  WalCorruptionError,
  WalMissingError,
} from "../../../store/wal/index.ts";
import { findOverlap, type Overlap } from "./find-overlap.ts";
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
  /** The last entries, unless a gap after them may have changed the backend. They have no gap among them. */
  readonly tail?: readonly Entry[];
  /** Keys without a record that a skipped transaction may have created. */
  readonly skippedKeys?: readonly Key[];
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
  // A WAL whose last records are zeroed looks complete.
  const isComplete = (one: SalvageSource): boolean => !one.lacksEntries && findRevisionMax(one) >= revision;
  if (isIntact(source) && isComplete(source)) return { ...source, revision };
  const remains = await readLogRemains(disk, { dir: dirs.wal, clock }).catch(ignoreDamage);
  for (const database of remains?.isRestored === false ? [...others, emptyDatabase] : others) {
    const other = await readSource(database, location);
    if (database === emptyDatabase && latest!.position.index > 0 && other.entries.some(writesV2Key)) break;
    if (!isIntact(other) || findEnd(other) < Math.max(1, findEnd(source))) continue;
    if (isComplete(other)) return { ...other, revision };
    // The entries up to the first gap still have the effect that they had in the cluster.
    const isEmpty = latest!.position.index + whole.newest.size === 0;
    if ((isIntact(source) && !isEmpty) || compareWithSegments(other, { whole, remains }).areSegmentsAhead) continue;
    const isLost = isEmpty || latest!.inexact.size > 0;
    const damage = [...latest!.damage, ...(isLost ? [`${dirs.store} is incomplete, and is rebuilt from the WAL`] : [])];
    source = { ...other, database: { ...database, damage } };
  }
  source = { ...source, lacksEntries: !isComplete(source) };
  const { areSegmentsAhead, overlap, later, tail } = compareWithSegments(source, { whole, remains });
  const survey = areSegmentsAhead ? whole : source.survey;
  const { entries, skippedKeys } = survey.isUnbounded
    ? skipApplied(overlap, survey)
    : { entries: [...source.entries, ...later], skippedKeys: [] };
  if (latest!.position.index + survey.newest.size + entries.length > 0)
    return { ...source, survey, entries, tail, skippedKeys, revision };
  throw new Error(`Cannot salvage anything from ${dirs.store} and ${dirs.wal}; check the paths, or restore a backup`);
}

interface Comparison extends Required<Pick<SalvageSource, "tail">> {
  /** The segments have writes that the entries before the first gap do not repeat. */
  readonly areSegmentsAhead: boolean;
  readonly overlap: Overlap;
  /** The entries after the first gap. */
  readonly later: readonly Entry[];
}

/** @param whole all records of the segments, also those after the database's position */
function compareWithSegments(
  source: SalvageSource,
  { whole, remains }: { readonly whole: KeySurvey; readonly remains: LogRemains | undefined },
): Comparison {
  const { database, survey, lacksEntries } = source;
  const { entries: logged = [], afterGaps, endsInGap, isRestored } = remains ?? {};
  // If the revision at the database's position is unknown, earlier entries show which records precede it.
  const earlier = survey.isUnbounded ? logged.filter(({ index }) => index <= database.position.index) : [];
  const remaining = logged.filter(({ index }) => index > findEnd(source));
  const all = [...earlier, ...source.entries, ...remaining];
  const contiguousEnd = earlier.length + source.entries.length;
  const isGap = (at: number): boolean =>
    (at === 0 && survey.isUnbounded && isRestored !== false) ||
    (at === earlier.length && (earlier.at(-1)?.index ?? 0) < database.position.index && survey.isUnbounded) ||
    (at === contiguousEnd && lacksEntries) ||
    (at === all.length ? endsInGap : afterGaps?.has(all[at]!)) === true;
  const gaps = [...all.keys(), all.length].filter(isGap);
  // A change of the members may not apply after a gap, and a restore replaces them anyway.
  const blank = { type: EntryType.normal, data: Buffer.alloc(0) };
  const later = remaining.map((one) => (one.type === EntryType.normal ? one : { ...one, ...blank }));
  const entries = [...earlier, ...source.entries, ...later];
  const baseRevision = survey.isUnbounded ? 0 : survey.revision;
  const overlap = findOverlap({ entries, gaps, start: earlier.length, baseRevision }, whole);
  const passesGap = overlap.end > contiguousEnd || (overlap.end === contiguousEnd && overlap.endsInGap);
  const lastRun = Math.max(earlier.length, gaps.findLast((at) => at < all.length) ?? 0);
  // The backend cannot have known of a gap at the end if it lacks the writes before that gap.
  const unapplied = whole.newest.size > 0 ? overlap.end : all.length;
  return {
    areSegmentsAhead: lacksEntries && (passesGap || whole.revision > findRevisionMax(source)),
    overlap,
    later,
    tail: entries.slice(gaps.at(-1) === all.length ? Math.max(lastRun, unapplied) : lastRun),
  };
}

/** An entry makes at most one revision. */
function findRevisionMax({ survey, entries }: SalvageSource): number {
  return survey.revision + entries.length;
}

function findEnd({ database, entries }: SalvageSource): number {
  return database.position.index + entries.length;
}

function isIntact({ database, survey }: SalvageSource): boolean {
  if (database.inexact.size > 0 || survey.gaps.length > 0) return false;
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
