import { formatHexId, type Logger } from "../../../platform/base/index.ts";
import type { KeyValueHash } from "../../../store/mvcc/index.ts";
import { fetchPeerHashes, type HashSources } from "./peer-hashes.ts";

export interface PeriodicCheckDeps extends HashSources {
  /** Hash of this member's data at its current revision. */
  hashNow(): Promise<KeyValueHash>;
  /** Resolves once this member has applied everything committed at the time of the call. */
  catchUp(): Promise<void>;
  readonly logger: Logger;
}

/**
 * Compares the leader's data with the other members' (`--experimental-corrupt-check-time`). The leader hashes its data
 * before and after it queries them. No member may report a revision beyond that of the second hash.
 * @returns whether there is a mismatch
 */
export async function checkPeriodically(deps: PeriodicCheckDeps): Promise<boolean> {
  const { ownId, logger, hashNow, catchUp } = deps;
  const before = await hashNow();
  const peers = await fetchPeerHashes(deps, before.hashRevision);
  await catchUp();
  const after = await hashNow();
  let isCorrupt = false;
  if (isSameState(before, after) && before.hash !== after.hash) {
    isCorrupt = true;
    logger.warn("found hash mismatch", {
      "local-member-id": formatHexId(ownId),
      revision: before.hashRevision,
      "compact-revision": before.compactRevision,
      "hash-1": before.hash,
      "hash-2": after.hash,
    });
  }
  let checked = 0;
  for (const { id, response } of peers) {
    if (response instanceof Error) continue;
    checked++;
    const peer = { "follower-peer-id": formatHexId(id) };
    if (response.revision > after.currentRevision) {
      isCorrupt = true;
      logger.warn("revision from follower must be less than or equal to leader's", {
        "leader-revision": after.currentRevision,
        "follower-revision": response.revision,
        ...peer,
      });
    }
    if (response.compactRevision > after.compactRevision) {
      isCorrupt = true;
      logger.warn("compact revision from follower must be less than or equal to leader's", {
        "leader-compact-revision": after.compactRevision,
        "follower-compact-revision": response.compactRevision,
        ...peer,
      });
    }
    if (response.compactRevision === before.compactRevision && response.hash !== before.hash) {
      isCorrupt = true;
      logger.warn("same compact revision then hashes must match", {
        "leader-compact-revision": before.compactRevision,
        "leader-hash": before.hash,
        "follower-compact-revision": response.compactRevision,
        "follower-hash": response.hash,
        ...peer,
      });
    }
  }
  logger.info("finished peer corruption check", { "number-of-peers-checked": checked });
  return isCorrupt;
}

function isSameState(a: KeyValueHash, b: KeyValueHash): boolean {
  return a.hashRevision === b.hashRevision && a.compactRevision === b.compactRevision;
}
