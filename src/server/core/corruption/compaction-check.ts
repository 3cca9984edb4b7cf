import { formatHexId, type Logger } from "../../../platform/base/index.ts";
import type { KeyValueHash } from "../../../store/mvcc/index.ts";
import { fetchPeerHashes, type HashSources, type PeerHashResponse } from "./peer-hashes.ts";

export interface CompactionCheckDeps extends HashSources {
  /** Hashes of this member's last compactions, newest first. */
  compactionHashes(): readonly KeyValueHash[];
  readonly logger: Logger;
}

type Verdict = "corrupt" | "checked" | "unknown";

/**
 * The leader compares the hashes of compactions with the other members (`--experimental-compact-hash-check-enabled`).
 * All members compact at the same revisions, so these hashes can be compared at any time. It goes back to the newest
 * compaction for which all members have a hash.
 */
export class CompactionCheck {
  readonly #deps: CompactionCheckDeps;
  /** All members had the same hash at this compaction: older ones need not be checked. */
  #checkedRevision = 0;

  constructor(deps: CompactionCheckDeps) {
    this.#deps = deps;
  }

  /** @returns whether a member has different data */
  async run(): Promise<boolean> {
    const { compactionHashes, logger } = this.#deps;
    const hashes = compactionHashes().filter((one) => one.hashRevision > this.#checkedRevision);
    let verdict: Verdict = "unknown";
    let checked = 0;
    for (const own of hashes) {
      const peers = await fetchPeerHashes(this.#deps, own.hashRevision);
      if (peers.length === 0) continue;
      checked++;
      verdict = this.#compare(own, peers);
      if (verdict !== "unknown") break;
    }
    logger.info("finished compaction hash check", { "number-of-hashes-checked": checked });
    return verdict === "corrupt";
  }

  #compare(own: KeyValueHash, peers: readonly PeerHashResponse[]): Verdict {
    const { logger } = this.#deps;
    let agreed = 0;
    for (const { id, response } of peers) {
      if (response instanceof Error || response.compactRevision !== own.compactRevision) continue;
      if (response.hash !== own.hash) {
        logger.error("failed compaction hash check", {
          revision: own.hashRevision,
          "leader-compact-revision": own.compactRevision,
          "leader-hash": own.hash,
          "follower-compact-revision": response.compactRevision,
          "follower-hash": response.hash,
          "follower-peer-id": formatHexId(id),
        });
        return "corrupt";
      }
      agreed++;
    }
    if (agreed < peers.length) {
      logger.warn("skipped checking hash; was not able to check all peers", {
        "number-of-peers-checked": agreed,
        "number-of-peers": peers.length,
        revision: own.hashRevision,
      });
      return "unknown";
    }
    this.#checkedRevision = own.hashRevision;
    logger.info("successfully checked hash on whole cluster", {
      "number-of-peers-checked": agreed,
      revision: own.hashRevision,
    });
    return "checked";
  }
}
