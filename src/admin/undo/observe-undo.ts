// Finds what an undo refers to, and reads the earlier and the current state of those keys. It changes nothing.
import { mkdtemp } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type KeyRange, prefixRange } from "../../client/light/index.ts";
import { errorMessage, goQuote } from "../../platform/base/index.ts";
import { asOwnerOf } from "../../platform/host/index.ts";
import { removeAsOwner } from "../../store/datadir/layout/index.ts";
import type { StoreLog } from "../backup/operation.ts";
import type { RestoreTarget } from "../backup/recorded.ts";
import { AdminError } from "../error.ts";
import { type Deletion, listLastDeletions, type OpenClient, readKeyHistory } from "../history/key-history.ts";
import { type BackupLookup, findPoint } from "../restore/find-point.ts";
import type { StoredKey, StoredKeys, UndoFacts } from "./plan-undo.ts";
import { collectKeys, isCompacted, queryEndedLeases, readKeys, type Selection, selectKeys } from "./read-keys.ts";

interface UndoOptions {
  readonly key: Buffer;
  readonly isPrefix: boolean;
  /** The default is the key's last change or, for a prefix, the last delete under it. */
  readonly target: RestoreTarget | undefined;
  /** The backups are needed to resolve a time, and to read a revision that the cluster has compacted. */
  readonly lookup: BackupLookup;
  readonly storeLog: StoreLog;
}

interface UndoObservation extends UndoFacts {
  /** The revision of `before`. */
  readonly revision: number;
  /** The revision of `now`. */
  readonly currentRevision: number;
  /** The backup that provided the earlier state; undefined if the cluster's history did. */
  readonly backupPath: string | undefined;
}

interface Goal {
  readonly selection: Selection;
  readonly revision: number;
  readonly overwrites: boolean;
  /** The revision at which the current state is read; 0 for the newest. */
  readonly currentRevision: number;
}

/** @throws {AdminError | ClientError} */
export async function observeUndo(open: OpenClient, options: UndoOptions): Promise<UndoObservation> {
  const { selection, revision, overwrites, currentRevision } = await findGoal(open, options);
  const now = await readKeys(open, selection, currentRevision);
  const { keys: before, backupPath } = await readKeys(open, selection, revision).then(
    ({ keys }) => ({ keys, backupPath: undefined }),
    (error: unknown) => (isCompacted(error) ? readFromBackups(selection, revision, options) : Promise.reject(error)),
  );
  const leases = [...before.values()].map(({ lease }) => lease);
  const endedLeases = await queryEndedLeases(open, leases);
  return { before, now: now.keys, overwrites, endedLeases, revision, currentRevision: now.revision, backupPath };
}

async function findGoal(open: OpenClient, { key, isPrefix, target, lookup }: UndoOptions): Promise<Goal> {
  const range = isPrefix ? prefixRange(key) : { key, rangeEnd: Buffer.alloc(0) };
  const whole = { selection: { range }, overwrites: true, currentRevision: 0 };
  if (target?.kind === "revision") return { ...whole, revision: target.revision };
  // Only the backups can map a time to a revision.
  if (target !== undefined) return { ...whole, revision: (await orAdminError(findPoint(lookup, target))).revision };
  if (isPrefix) {
    const { revision, keys } = await findMistakenDelete(open, range, key);
    return { selection: selectKeys(keys), revision: revision - 1, overwrites: false, currentRevision: 0 };
  }
  const { revision: currentRevision } = await readKeys(open, whole.selection, 0);
  const last = (await readKeyHistory(open, key)).findLast(({ revision }) => revision <= currentRevision);
  if (last === undefined || last.revision <= 1) {
    throw new AdminError(`the cluster's history has no change of ${goQuote(key)}; pass --revision or --at`);
  }
  // The state is that of the change, so that the undo cannot overwrite an even later one.
  return { ...whole, revision: last.revision - 1, overwrites: last.type === "PUT", currentRevision };
}

/**
 * The history does not say why keys were deleted. A revision that deleted only keys of one lease, which has ended, is
 * taken for the end of that lease.
 */
async function findMistakenDelete(open: OpenClient, range: KeyRange, prefix: Buffer): Promise<Deletion> {
  const deletions = await listLastDeletions(open, range);
  const leases = deletions.map(({ lease }) => String(lease));
  const ended = await queryEndedLeases(open, leases);
  const found = deletions.findLast(({ lease }) => !ended.has(String(lease)));
  if (found !== undefined) return found;
  const others = deletions.length === 0 ? "" : ", except of keys whose lease has ended";
  throw new AdminError(
    `the cluster's history has no delete with the prefix ${goQuote(prefix)}${others}; pass --revision or --at`,
  );
}

async function readFromBackups(
  selection: Selection,
  revision: number,
  { lookup, storeLog }: UndoOptions,
): Promise<{ readonly keys: StoredKeys; readonly backupPath: string }> {
  const { directory, point } = await orAdminError(findPoint(lookup, { kind: "revision", revision }));
  const { memberTools, readPoint } = await import("../../store/datadir/index.ts");
  // Prefer the backup directory, which has room for a store.
  const scratch = await asOwnerOf(directory, () => mkdtemp(join(directory, ".etcd-undo-"))).catch(() =>
    mkdtemp(join(tmpdir(), "etcd-undo-")),
  );
  try {
    const { key, rangeEnd } = selection.range;
    const reading = { point, key: key.toString("latin1"), end: rangeEnd.toString("latin1"), scratch };
    const keys = new Map<string, StoredKey>();
    collectKeys(keys, await orAdminError(readPoint(reading, memberTools({ stderr: storeLog }))), selection);
    return { keys, backupPath: point.snapshot };
  } finally {
    await removeAsOwner(scratch);
  }
}

function orAdminError<T>(work: Promise<T>): Promise<T> {
  return work.catch((error: unknown) => {
    throw new AdminError(errorMessage(error), { cause: error });
  });
}
