// An entry that depends on lost data may have another effect than it had in the cluster. From then on the revisions may
// differ too, and with them the effect of every later entry.
import type { Key } from "../../../store/mvcc/index.ts";
import { etcdserverpb } from "../../../wire/protobuf/index.ts";
import type { SalvageSource } from "./choose-source.ts";
import { describeWrites, selectKeys } from "./entry-writes.ts";

/** The buckets that can decide the effect of an entry on keys. */
const decisiveBuckets = ["alarm", "auth", "authRoles", "authUsers", "cluster", "lease"] as const;

export interface AffectedKeys {
  /** The number of entries before the first such entry. */
  readonly exactLength: number;
  /** The keys that such entries may have written or deleted, in any branch. */
  readonly affected: ReadonlySet<Key>;
  /** Those among them that a doubtful branch writes, and that no record or unconditional put shows to exist. */
  readonly unproven: ReadonlySet<Key>;
}

export function findAffectedKeys({ database, survey, entries, contiguousLength }: SalvageSource): AffectedKeys {
  const [proven, doubted] = [new Set(survey.newest.keys()), new Set<Key>()];
  const [known, damaged, affected] = [new Set<Key>(), new Set<Key>(), new Set<Key>()];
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
  let exactLength = entries.length;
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
    for (const { key, lease, ignoreValue, ignoreLease } of puts) {
      const name = key.toString("latin1");
      add(name, lease);
      if (ignoreValue || ignoreLease) continue;
      if (compares.length === 0) proven.add(name);
      // If a transaction compares only the key that it creates, the key has existed whichever branch it took.
      if (hasDiverged && compares.some((one) => !one.key.equals(key) || one.rangeEnd.length > 0)) doubted.add(name);
    }
    if (!hasDiverged) continue;
    exactLength = Math.min(exactLength, at);
    for (const key of [...puts, ...deletes].flatMap((range) => selectKeys(known, range))) affected.add(key);
    for (const key of leased.get(revoked ?? 0n) ?? []) affected.add(key);
  }
  return { exactLength, affected, unproven: doubted.difference(proven) };
}
