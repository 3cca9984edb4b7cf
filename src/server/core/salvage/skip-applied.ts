// An entry that is applied twice can create a key that never existed, or replace a later value. So the entries that
// the segments have had are skipped. The segments may be damaged too, so each skipped write is checked against them.
import type { Entry } from "../../../raft/index.ts";
import type { Key, KeySurvey } from "../../../store/mvcc/index.ts";
import { etcdserverpb } from "../../../wire/protobuf/index.ts";
import { selectKeys } from "./entry-writes.ts";
import { isStored, type Overlap } from "./find-overlap.ts";

const { DeleteRangeRequest, InternalRaftRequest } = etcdserverpb;

interface LastWrite {
  readonly at: number;
  /** Undefined for a delete. */
  readonly put: etcdserverpb.PutRequest | undefined;
}

interface Remainder {
  readonly entries: readonly Entry[];
  /** Keys without a record that a skipped transaction may have created. */
  readonly skippedKeys: readonly Key[];
}

/** Returns the entries after LevelDB's position. Those in the overlap keep only the writes that the segments lack. */
export function skipApplied(overlap: Overlap, survey: KeySurvey): Remainder {
  const { entries, writes, start, end } = overlap;
  const missing = new Map<number, Entry[]>();
  const skippedKeys: Key[] = [];
  for (const [key, { at, put }] of findLastWrites(overlap, survey)) {
    const { header, compares } = writes[at]!;
    const record = survey.newest.get(key);
    if (put === undefined ? record?.isTombstone !== false : isStored(put, survey)) continue;
    if (compares.length > 0) {
      if (record === undefined && !writes[at]!.puts.some((one) => isStored(one, survey))) skippedKeys.push(key);
    } else if (record === undefined || record.state === "lost" || !mayFollow(record.main, { at, overlap })) {
      const write = put ? { put } : { deleteRange: DeleteRangeRequest.create({ key: Buffer.from(key, "latin1") }) };
      const data = InternalRaftRequest.encode(InternalRaftRequest.create({ header, ...write }));
      missing.getOrInsert(at, []).push({ ...entries[at]!, data });
    }
  }
  const lastGrants = new Map(writes.slice(0, end).map(({ granted }, at) => [granted, at]));
  const keep = (entry: Entry, at: number): readonly Entry[] => {
    if (at < start) return [];
    const { puts, deletes, revoked } = writes[at]!;
    // A revocation would delete the keys of a later lease with the same ID.
    const isGrantedAgain = revoked !== undefined && (lastGrants.get(revoked) ?? -1) > at;
    return at >= end || (puts.length + deletes.length === 0 && !isGrantedAgain) ? [entry] : (missing.get(at) ?? []);
  };
  return { entries: entries.flatMap(keep), skippedKeys };
}

/** Whether a record of this revision may come from a gap after the entry at `at`. */
function mayFollow(revision: number, { at, overlap }: { readonly at: number; readonly overlap: Overlap }): boolean {
  const { gaps, end, endsInGap, matchedEnd, matchedRevision, baseRevision } = overlap;
  if (revision <= (at < matchedEnd ? baseRevision : matchedRevision)) return false;
  return endsInGap || gaps.some((gap) => gap > at && gap < end);
}

/** Finds the last entry of the overlap that may have changed each key's value. */
function findLastWrites({ writes, start, end }: Overlap, { newest }: KeySurvey): Map<Key, LastWrite> {
  const known = new Set(newest.keys());
  const found = new Map<Key, LastWrite>();
  const leased = new Map<bigint, Key[]>();
  for (let at = start; at < end; at++) {
    const { puts, deletes, revoked = 0n } = writes[at]!;
    for (const key of deletes.flatMap((range) => selectKeys(known, range))) found.set(key, { at, put: undefined });
    for (const key of leased.get(revoked) ?? [])
      if (found.get(key)?.put?.lease === revoked) found.set(key, { at, put: undefined });
    leased.delete(revoked);
    for (const put of puts.filter(({ ignoreValue }) => !ignoreValue)) {
      const key = put.key.toString("latin1");
      known.add(key);
      found.set(key, { at, put });
      if (put.lease !== 0n) leased.getOrInsert(put.lease, []).push(key);
    }
  }
  return found;
}
