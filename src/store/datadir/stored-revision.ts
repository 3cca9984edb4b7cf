// Finds out how far the revision of a member's data has been raised, and changes nothing.
import { raisedAbove } from "../../platform/base/index.ts";
import { isRaiseEntry } from "../apply/index.ts";
import { emptyDatabase, readRemains } from "../backend/index.ts";
import { readEtcdRevision, scheduledCompactKey } from "../mvcc/index.ts";
import { readPastDamage } from "../wal/index.ts";
import type { MemberTools } from "./data-dir.ts";
import type { MemberPaths } from "./layout/index.ts";
import { exists } from "./new-directory.ts";
import { openStoreFile, summarizeFile } from "./store-file.ts";

/**
 * Returns a revision that the data has reached, at or after its last raise; 0 if none is known. Every raise compacts
 * the history, so the compact revision suffices, and the keys need not be read. The data may be damaged.
 * @throws {Error} if upstream's store cannot be read
 */
export async function readReachedRevision(
  { store, upstreamStore, wal }: MemberPaths,
  { disk, clock }: MemberTools,
): Promise<number> {
  if (!(await exists(store)) && (await exists(upstreamStore))) {
    const file = await openStoreFile(upstreamStore);
    return Number((await summarizeFile(file.bolt).finally(() => file.close())).revision);
  }
  const [{ buckets, position } = emptyDatabase] = await readRemains(disk, store).catch(() => []);
  const compacted = buckets.get("meta")?.find(({ key }) => key.equals(scheduledCompactKey));
  const stored = (compacted && readEtcdRevision(compacted.value)?.main) ?? 0;
  const log = await readPastDamage(disk, { dir: wal, clock, start: position }).catch(() => undefined);
  return (log?.entries ?? []).filter(isRaiseEntry).reduce(raisedAbove, stored);
}
