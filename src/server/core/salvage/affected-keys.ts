// An entry that depends on lost data may have another effect than it had in the cluster. From then on the revisions may
// differ too, and with them the effect of every later entry.
import { allTxns } from "../../../store/apply/index.ts";
import { type Key, openEnd } from "../../../store/mvcc/index.ts";
import { decodeLogRequest } from "../../../store/snapshot/index.ts";
import { etcdserverpb } from "../../../wire/protobuf/index.ts";
import type { SalvageSource } from "./choose-source.ts";

/** The buckets that can decide the effect of an entry on keys. */
const decisiveBuckets = ["alarm", "auth", "authRoles", "authUsers", "cluster", "lease"] as const;

/** The keys that such entries may have written or deleted, in any branch. */
export function findAffectedKeys({ database, survey, entries, lacksEntries }: SalvageSource): Set<Key> {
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
  let hasDiverged =
    lacksEntries || survey.gaps.length > 0 || decisiveBuckets.some((name) => database.inexact.has(name));
  for (const entry of entries) {
    const content = decodeLogRequest(entry);
    if (content?.kind !== "v3") continue;
    const { put, deleteRange, txn, leaseRevoke } = content.request;
    const txns = txn === undefined ? [] : allTxns(txn);
    const operations = txns.flatMap(({ success, failure }) => [...success, ...failure]);
    const puts = put ? [put] : operations.flatMap(({ requestPut }) => requestPut ?? []);
    const deletes = deleteRange
      ? [deleteRange]
      : operations.flatMap(({ requestDeleteRange }) => requestDeleteRange ?? []);
    const compares = txns
      .flatMap(({ compare }) => compare)
      .filter(({ target }) => target === etcdserverpb.CompareTarget.VALUE);
    hasDiverged ||=
      [...compares, ...puts.filter(({ ignoreValue }) => ignoreValue)].some(
        (range) => select(damaged, range).length > 0,
      ) ||
      // A read of the history that a salvage drops fails its transaction.
      operations.some(({ requestRange: range }) => range && range.revision !== 0n && range.revision < survey.revision);
    for (const { key, lease } of puts) add(key.toString("latin1"), lease);
    if (!hasDiverged) continue;
    for (const key of [...puts, ...deletes].flatMap((range) => select(known, range))) affected.add(key);
    for (const key of leased.get(leaseRevoke?.id ?? 0n) ?? []) affected.add(key);
  }
  return affected;
}

function select(keys: ReadonlySet<Key>, range: { readonly key: Buffer; readonly rangeEnd?: Buffer }): Key[] {
  const [first, end] = [range.key.toString("latin1"), range.rangeEnd?.toString("latin1")];
  if (!end) return keys.has(first) ? [first] : [];
  return [...keys].filter((key) => key >= first && (end === openEnd || key < end));
}
