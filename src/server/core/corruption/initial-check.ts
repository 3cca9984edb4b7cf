import { EtcdError, formatHexId, type Logger } from "../../../platform/base/index.ts";
import type { KeyValueHash } from "../../../store/mvcc/index.ts";
import { fetchPeerHashes, type HashSources } from "./peer-hashes.ts";

interface InitialCheckDeps extends HashSources {
  /** Hash of this member's data at its current revision. */
  hashNow(): Promise<KeyValueHash>;
  readonly logger: Logger;
}

const reasons: Partial<Record<EtcdError["kind"], string>> = {
  FutureRev: "cannot fetch hash from slow remote peer",
  Compacted: "cannot fetch hash from remote peer; local member is behind",
  ClusterIdMismatch: "cluster ID mismatch",
};

/**
 * Compares this member's data with the others' before it serves clients (`--experimental-initial-corrupt-check`).
 * Members that do not respond are skipped, and so are those compacted at another revision.
 * @throws {Error} if a member has different data
 */
export async function checkInitially(deps: InitialCheckDeps): Promise<void> {
  const { ownId, logger, hashNow } = deps;
  const localId = { "local-member-id": formatHexId(ownId) };
  logger.info("starting initial corruption check", localId);
  const own = await hashNow();
  let mismatches = 0;
  for (const { id, response } of await fetchPeerHashes(deps, own.hashRevision)) {
    const fields = {
      ...localId,
      "local-member-revision": own.hashRevision,
      "local-member-compact-revision": own.compactRevision,
      "local-member-hash": own.hash,
      "remote-peer-id": formatHexId(id),
    };
    if (response instanceof Error) {
      const reason = response instanceof EtcdError ? reasons[response.kind] : undefined;
      logger.warn(reason ?? "failed hash kv request", { ...fields, error: response.message });
      continue;
    }
    if (response.hash === own.hash) continue;
    const isComparable = response.compactRevision === own.compactRevision;
    if (isComparable) mismatches++;
    logger.warn(`found different ${isComparable ? "hash" : "compact revision"} values from remote peer`, {
      ...fields,
      "remote-peer-revision": response.revision,
      "remote-peer-compact-revision": response.compactRevision,
      "remote-peer-hash": response.hash,
    });
  }
  if (mismatches > 0) throw new Error(`${formatHexId(ownId)} found data inconsistency with peers`);
  logger.info("initial corruption checking passed; no corruption", localId);
}
