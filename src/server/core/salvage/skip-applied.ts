// The segments may have the writes of entries after LevelDB's position, and they do not record the entries' indexes.
// An entry that is applied twice can create a key that never existed. So any entry that they may have is skipped.
import type { Entry } from "../../../raft/index.ts";
import type { KeySurvey } from "../../../store/mvcc/index.ts";
import { describeWrites, type EntryWrites, selectKeys } from "./entry-writes.ts";

/**
 * Removes the writes of keys up to the last entry that can have written the newest record.
 * @param tailLength - That many entries at the end have no gap among or after them. A gap may have held that entry.
 */
export function skipApplied(entries: readonly Entry[], { last }: KeySurvey, tailLength: number): readonly Entry[] {
  if (last === undefined) return entries;
  const writes = entries.map(describeWrites);
  const isKey = (range: { readonly key: Buffer }): boolean => selectKeys(new Set([last.key]), range).length > 0;
  const writesValue = ({ puts }: EntryWrites): boolean =>
    puts.some((put) => isKey(put) && last.value!.equals(put.value));
  // No checksum may cover the value, so it is compared only if some entry has it.
  const isValueLogged = last.value !== undefined && writes.some(writesValue);
  const mayBeWriter = (one: EntryWrites): boolean =>
    last.value === undefined
      ? one.revoked !== undefined || one.deletes.some(isKey)
      : writesValue(one) || one.puts.some((put) => isKey(put) && (put.ignoreValue || !isValueLogged));
  const count = Math.max(writes.findLastIndex(mayBeWriter) + 1, entries.length - tailLength);
  const lastGrants = new Map(writes.slice(0, count).map(({ granted }, at) => [granted, at]));
  return entries.filter((_, at) => {
    const { puts, deletes, revoked } = writes[at]!;
    // A revocation would delete the keys of a later lease with the same ID.
    const isGrantedAgain = revoked !== undefined && (lastGrants.get(revoked) ?? -1) > at;
    return at >= count || (puts.length + deletes.length === 0 && !isGrantedAgain);
  });
}
