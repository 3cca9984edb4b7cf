// Builds a backend from whatever is left of a member's backend and WAL. See docs/how-to/salvage.md.
import type { Logger } from "../../../platform/base/index.ts";
import { Metrics } from "../../../platform/host/index.ts";
import type { Backend } from "../../../store/backend/index.ts";
import {
  copyKeys,
  decodeKeyValue,
  type Key,
  lostValue,
  openStore,
  type RevisionGap,
  type Store,
} from "../../../store/mvcc/index.ts";
import { replayEntries } from "../state-machine/replay.ts";
import { findAffectedKeys } from "./affected-keys.ts";
import { chooseSource, type SalvageLocation, type SalvageSource } from "./choose-source.ts";
import { describeWrites } from "./entry-writes.ts";
import { copyBuckets, type SalvagedAuth, settleAuth } from "./salvage-buckets.ts";

interface SalvageOptions extends SalvageLocation {
  readonly logger: Logger;
  /** Must be empty. It is committed and stays open. It needs new members and a new WAL, as after any restore. */
  readonly into: Backend;
  /** Returns the hash in Base64, for entries of 3.4 members. */
  hashPassword(password: string): Promise<string>;
}

/**
 * - outdated: a lost revision may have changed or deleted the key.
 * - unverified: no checksum covers the value. It may be outdated too.
 * - corrected: its block matched the checksum after one bit was flipped.
 * - replayed: a log entry that may have written it depends on lost data.
 */
export type KeyDoubt = "outdated" | "unverified" | "corrected" | "replayed";

/** A key that is not listed is right. Unless there are `lostRevisions`, no unlisted key is missing either. */
export interface SalvageReport {
  readonly revision: number;
  readonly keys: number;
  /** Keys that may have existed, and are not in the result. */
  readonly lostKeys: readonly Key[];
  /** Keys that are in the result, and may be wrong. */
  readonly uncertainKeys: readonly { readonly key: Key; readonly reason: KeyDoubt }[];
  readonly lostRevisions: readonly RevisionGap[];
  readonly auth: SalvagedAuth;
  /** Sentences about damaged files, users, roles, leases and v2 keys. */
  readonly warnings: readonly string[];
}

/** Only reads the member's directories. @throws {Error} if they have no data, or data of another format */
export async function salvage(options: SalvageOptions): Promise<SalvageReport> {
  const { into: backend, clock, dirs } = options;
  const source = await chooseSource(options);
  const { database, survey } = source;
  const warnings = [
    ...database.damage,
    ...[...survey.damagedFiles].map((name) => `${name} is damaged or missing`),
    ...copyBuckets(source, backend),
  ];
  backend.setConsistentIndex(database.position);
  await copyKeys(survey, backend);
  // Entries are renumbered, as there may be a gap among them.
  const entries = source.entries.map((entry, at) => ({ ...entry, index: database.position.index + 1 + at }));
  const deps = { ...options, identity: { memberId: 0n, clusterId: 0n }, metrics: new Metrics().etcd };
  const replayed = await replayEntries({ backend, entries }, deps);
  // A WAL whose last records are zeroed looks complete.
  const lacksEntries = source.lacksEntries || replayed.revision < source.revision;
  for (const { key } of (await Array.fromAsync(backend.entries("alarm"))).flat()) backend.delete("alarm", key);
  const auth = await settleAuth({ ...source, lacksEntries }, backend);
  const lostRevisions = [...survey.gaps];
  if (lacksEntries) {
    if (!survey.isUnbounded) lostRevisions.push({ first: survey.revision + 1, last: Number.POSITIVE_INFINITY });
    warnings.push(
      `${dirs.wal} may lack entries after index ${database.position.index}: changes to keys, leases, users, roles, v2 keys and authentication may be lost`,
    );
  }
  const store = await openStore({ backend, clock, compactionPauseMs: 0 });
  try {
    const lists = await settleKeys(store, { source, lostRevisions });
    await backend.commit({ sync: true });
    return { revision: store.currentRevision, keys: store.keyCount, ...lists, lostRevisions, auth, warnings };
  } finally {
    await store.close();
  }
}

/** Lists the keys that cannot be shown to be right, and deletes those whose value is lost. */
async function settleKeys(
  store: Store,
  { source, lostRevisions }: { readonly source: SalvageSource; readonly lostRevisions: readonly RevisionGap[] },
): Promise<Pick<SalvageReport, "lostKeys" | "uncertainKeys">> {
  const lastLost = lostRevisions.reduce((highest, { last }) => Math.max(highest, last), 0);
  const doubts = new Map<Key, KeyDoubt>();
  for (const [key, { state, main, isTombstone }] of source.survey.newest) {
    const now = store.state(key);
    const isUnchanged = typeof now === "object" ? now.modRevision === main : isTombstone;
    if (!isUnchanged) continue;
    if (state === "lost" || state === "unverified") doubts.set(key, "unverified");
    else if (!isTombstone && main <= lastLost) doubts.set(key, "outdated");
    else if (state === "corrected") doubts.set(key, state);
  }
  for (const key of findAffectedKeys(source)) if (doubts.get(key) !== "unverified") doubts.set(key, "replayed");
  for (const { key } of source.entries.values().flatMap((entry) => describeWrites(entry).puts)) {
    const now = store.state(key.toString("latin1"));
    if (typeof now === "object" && now.modRevision <= lastLost) doubts.getOrInsert(key.toString("latin1"), "outdated");
  }
  const lostKeys: Key[] = [];
  const uncertainKeys: { key: Key; reason: KeyDoubt }[] = [];
  for (const [key, reason] of doubts) {
    const payload = await store.whenLoaded(() => store.at(key, store.currentRevision));
    if (payload === undefined || lostValue.equals(decodeKeyValue(payload).value)) lostKeys.push(key);
    else uncertainKeys.push({ key, reason });
  }
  const txn = store.write();
  for (const key of lostKeys) txn.deleteRange(key, "");
  txn.end();
  // Earlier revisions have stand-ins for the lost values.
  if (store.compactRevision < store.currentRevision) store.compact(store.currentRevision);
  await store.runCompaction();
  return { lostKeys: lostKeys.sort(), uncertainKeys: uncertainKeys.sort((a, b) => (a.key < b.key ? -1 : 1)) };
}
