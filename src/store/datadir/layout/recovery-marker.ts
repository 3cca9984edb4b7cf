// `etcdctl cluster recover` writes the marker file `member/RECOVER` to make the next start form a one-member cluster:
//
//   {"lastTerm":4,"lastIndex":48230,"expiresAtMs":1700000000000}
//
// The starting member renames the marker to RECOVERING before it changes the WAL, and deletes it before it contacts
// other members.
import { join } from "node:path";
import {
  type Clock,
  type Disk,
  jsonMarker,
  type Logger,
  MarkerFile,
  markerNames,
} from "../../../platform/base/index.ts";

export interface RecoveryMarker {
  /**
   * The last entry of the member's log when the marker was written. If the cluster regains a quorum, the new leader
   * appends an entry, which invalidates the marker.
   */
  readonly lastTerm: number;
  readonly lastIndex: number;
  /** The marker also expires, because the log does not change if this member stays down while the others recover. */
  readonly expiresAtMs: number;
}

type StoredMarker = RecoveryMarker | "damaged";
type LastEntry = Pick<RecoveryMarker, "lastTerm" | "lastIndex">;

export function recoveryMarkerPath(dataDir: string): string {
  return join(dataDir, "member", markerNames.recover);
}

export const recoveryFormat = jsonMarker<RecoveryMarker>(({ lastTerm, lastIndex, expiresAtMs }) =>
  [lastTerm, lastIndex, expiresAtMs].every(Number.isFinite),
);

interface MarkerDeps {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly disk: Disk;
}

/** The marker as seen by a starting member, which holds the lock of the data directory. */
export class RequestedRecovery {
  readonly #deps: MarkerDeps;
  readonly #directory: string;
  readonly #requested: MarkerFile<RecoveryMarker>;
  readonly #claimed: MarkerFile<RecoveryMarker>;

  constructor(dataDir: string, deps: MarkerDeps) {
    this.#deps = deps;
    this.#directory = join(dataDir, "member");
    this.#requested = new MarkerFile(deps.disk, recoveryMarkerPath(dataDir), recoveryFormat);
    this.#claimed = new MarkerFile(deps.disk, join(this.#directory, markerNames.recovering), recoveryFormat);
  }

  /** Whether an earlier start began a recovery and did not finish it. Changes nothing. */
  isClaimed(): Promise<boolean> {
    return this.#claimed.exists();
  }

  /**
   * Whether this start has to force a new cluster. Deletes a marker that no longer applies.
   * @throws {Error} if RECOVERING is damaged
   */
  async claim(log: LastEntry): Promise<boolean> {
    const { clock, logger, disk } = this.#deps;
    const isAtEnd = (marker: StoredMarker): boolean =>
      marker !== "damaged" && marker.lastTerm === log.lastTerm && marker.lastIndex === log.lastIndex;
    const claimed = await this.#claimed.read();
    if (claimed === "damaged") {
      // Either guess could split the cluster: the WAL may be half changed, or the request may have expired.
      throw new Error(
        `Cannot finish an interrupted recovery: ${this.#claimed.path} is damaged; if the other members are still lost, delete it and start once with --force-new-cluster, or else replace this member`,
      );
    }
    // If the log has changed since the marker was claimed, an interrupted recovery changed it and must be completed.
    if (claimed !== undefined && !isAtEnd(claimed)) return true;
    const requested = await this.#requested.read();
    const marker = requested ?? claimed;
    if (marker === undefined) return false;
    const isExpired = marker !== "damaged" && clock.wallMs() > marker.expiresAtMs;
    if (isExpired || !isAtEnd(marker)) {
      const outdated = isExpired ? "it has expired" : "the cluster has had a leader since";
      const reason = marker === "damaged" ? "the file is damaged" : outdated;
      logger.warn("ignoring the request of etcdctl cluster recover", { path: this.#requested.path, reason });
      await this.finish();
      return false;
    }
    if (requested !== undefined) await this.#requested.renameTo(this.#claimed);
    // A killed process may have renamed it without a sync.
    else await disk.syncDirectory(this.#directory);
    return true;
  }

  /** Deletes the marker. Call this once the recovery's changes are durable in the WAL. */
  async finish(): Promise<void> {
    await this.#requested.remove();
    await this.#claimed.remove();
  }
}
