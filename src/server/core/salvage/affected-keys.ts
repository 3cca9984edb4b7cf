// An entry that depends on lost data may have another effect than it had in the cluster. From then on the revisions may
// differ too, and with them the effect of every later entry.
import type { Key } from "../../../store/mvcc/index.ts";
import { etcdserverpb } from "../../../wire/protobuf/index.ts";
import type { SalvageSource } from "./choose-source.ts";
import { describeWrites, selectKeys } from "./entry-writes.ts";

/** The buckets that can decide the effect of an entry on keys. */
const decisiveBuckets = ["alarm", "auth", "authRoles", "authUsers", "cluster", "lease"] as const;

/** Returns the keys that such entries may have written or deleted, in any branch. */
export function findAffectedKeys(source: SalvageSource): ReadonlySet<Key> {
  const { database, survey, entries, contiguousLength } = source;
  const [known, damaged, affected] = [new Set<Key>(), new Set<Key>(), new Set(source.skippedKeys)];
  const leased = new Map<bigint, Set<Key>>();
  const add = (key: Key, lease: bigint): void => {
    known.add(key);
    if (lease !== 0n) leased.set(lease, (leased.get(lease) ?? new Set<Key>()).add(key));
  };
  for (const [key, { isTombstone, state, lease }] of survey.newest) {
    if (!isTombstone) add(key, lease);
    if (state !== "verified") damaged.add(key);
  }
  let hasDiverged = survey.gaps.length > 0 || decisiveBuckets.some((name) => database.inexact.has(name));
  for (const [at, entry] of entries.entries()) {
    const { puts, deletes, ranges, compares, revoked } = describeWrites(entry);
    const valueReads = [
      ...compares.filter(({ target }) => target === etcdserverpb.CompareTarget.VALUE),
      ...puts.filter(({ ignoreValue }) => ignoreValue),
    ];
    hasDiverged ||=
      at >= contiguousLength ||
      valueReads.some((range) => selectKeys(damaged, range).length > 0) ||
      // A read of the history that a salvage drops fails its transaction.
      ranges.some(({ revision }) => revision !== 0n && revision < survey.revision);
    for (const { key, lease } of puts) add(key.toString("latin1"), lease);
    if (!hasDiverged) continue;
    for (const key of [...puts, ...deletes].flatMap((range) => selectKeys(known, range))) affected.add(key);
    for (const key of leased.get(revoked ?? 0n) ?? []) affected.add(key);
  }
  return affected;
}
