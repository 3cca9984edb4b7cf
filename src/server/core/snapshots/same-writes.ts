import { crc32c } from "../../../platform/base/index.ts";
import type { Store } from "../../../store/mvcc/index.ts";

/** A record has the key's version and create revision too, so two histories do not agree in this many by chance. */
const comparedRevisions = 100;

/**
 * Whether a leader's store shows that it has the latest writes of this member's. It cannot once it has compacted them.
 */
export async function hasLatestWrites(leaders: Store, own: Store): Promise<boolean> {
  const last = own.currentRevision;
  const compacted = Math.max(own.compactRevision, leaders.compactRevision);
  if (last < Math.max(compacted, 2) || last > leaders.currentRevision) return false;
  const first = Math.min(last, Math.max(compacted + 1, last - comparedRevisions, 2));
  for (let revision = first; revision <= last; revision++) {
    if ((await digestRevision(own, revision)) !== (await digestRevision(leaders, revision))) return false;
  }
  return true;
}

/** A very large revision is not read, and counts as empty. */
async function digestRevision(store: Store, revision: number): Promise<number> {
  const limits = { revisionsMax: 1, bytesMax: 0, revisionBytesMax: 4 << 20 };
  const { changes } = await store.whenLoaded(() => store.changesFrom(revision, limits));
  return changes.reduce((crc, { payload: { bytes, start, end } }) => crc32c(crc, bytes.subarray(start, end)), 0);
}
