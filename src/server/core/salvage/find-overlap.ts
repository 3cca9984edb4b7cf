// The segments may have the writes of entries after LevelDB's position, and they do not record the entries' indexes.
// This file finds those entries by the keys and values that they write.
import { crc32c, raisedAbove } from "../../../platform/base/index.ts";
import type { Entry } from "../../../raft/index.ts";
import { isRaiseEntry } from "../../../store/apply/index.ts";
import type { KeySurvey } from "../../../store/mvcc/index.ts";
import type { etcdserverpb } from "../../../wire/protobuf/index.ts";
import { describeWrites, type EntryWrites, selectKeys } from "./entry-writes.ts";

/** Positions in this file are offsets in `entries`. */
interface GappedLog {
  readonly entries: readonly Entry[];
  /** The positions before which entries may be missing, in ascending order. The last may be the end of the log. */
  readonly gaps: readonly number[];
  /** The position of the first entry that LevelDB lacks. */
  readonly start: number;
  /** Records up to this revision are known to precede all the entries. */
  readonly baseRevision: number;
}

export interface Overlap extends GappedLog {
  readonly writes: readonly EntryWrites[];
  /** The segments have had the writes of the entries before this position. */
  readonly end: number;
  /** They also have writes from the gap at `end`. */
  readonly endsInGap: boolean;
  /** The position after the last entry whose value a record has. It does not exceed `end`. */
  readonly matchedEnd: number;
  /** Records up to this revision precede the entries from `matchedEnd` on. */
  readonly matchedRevision: number;
}

/** Whether the newest record of the key has this value. */
export function isStored({ key, value, ignoreValue }: etcdserverpb.PutRequest, { newest }: KeySurvey): boolean {
  return !ignoreValue && newest.get(key.toString("latin1"))?.valueCrc === crc32c(0, value);
}

export function findOverlap(log: GappedLog, survey: KeySurvey): Overlap {
  const writes = log.entries.map(describeWrites);
  const unmatched = new Map(survey.newest.entries().filter(([, { main }]) => main > log.baseRevision));
  const [last] = [...unmatched].sort(([, a], [, b]) => b.main - a.main);
  let [matchedEnd, matchedRevision] = [0, log.baseRevision];
  // A value may be written repeatedly, so only its first entry is certain to be in the segments.
  for (const [at, { puts }] of writes.entries()) {
    for (const put of puts) {
      const key = put.key.toString("latin1");
      if (!unmatched.has(key) || !isStored(put, survey)) continue;
      [matchedEnd, matchedRevision] = [at + 1, Math.max(matchedRevision, unmatched.get(key)!.main)];
      unmatched.delete(key);
    }
  }
  const found = { ...log, writes, matchedEnd, matchedRevision };
  if (last === undefined) return { ...found, end: 0, endsInGap: false };

  const [lastKey, { isTombstone, state, main }] = last;
  const isKey = (range: { readonly key: Buffer }): boolean => selectKeys(new Set([lastKey]), range).length > 0;
  const mayBeDamaged = state !== "verified" && unmatched.has(lastKey);
  const mayBeWriter = ({ puts, deletes, revoked }: EntryWrites): boolean =>
    isTombstone
      ? revoked !== undefined || deletes.some(isKey)
      : puts.some((put) => isKey(put) && (put.ignoreValue || mayBeDamaged || isStored(put, survey)));
  const leavesTrace = (put: etcdserverpb.PutRequest): boolean =>
    isStored(put, survey) || (survey.newest.get(put.key.toString("latin1"))?.main ?? 0) > matchedRevision;
  const gap = log.gaps.find((at) => at >= matchedEnd) ?? writes.length;
  // Several entries may fit the newest record. The writer is the last one before an entry that the segments lack.
  let end: number | undefined;
  let revisionMax = matchedRevision;
  for (let at = Math.max(0, matchedEnd - 1); at < writes.length; at++) {
    const { puts, deletes, revoked } = writes[at]!;
    if (at >= matchedEnd && (puts.length + deletes.length > 0 || revoked !== undefined)) revisionMax++;
    if (at >= matchedEnd && isRaiseEntry(log.entries[at]!)) revisionMax = raisedAbove(revisionMax);
    if ((at >= gap || main <= revisionMax) && mayBeWriter(writes[at]!)) end = at + 1;
    else if (end !== undefined && puts.length > 0 && !puts.some(leavesTrace)) break;
  }
  if (end !== undefined) return { ...found, end, endsInGap: false };
  // No entry fits. The record is from the next gap, unless its revision is too low for that: then its key is damaged.
  const plainPuts = writes
    .slice(matchedEnd, gap)
    .filter(({ puts, compares }) => puts.length > 0 && compares.length === 0);
  const endsInGap = state === "verified" || main > matchedRevision + plainPuts.length;
  return { ...found, end: endsInGap ? gap : matchedEnd, endsInGap };
}
