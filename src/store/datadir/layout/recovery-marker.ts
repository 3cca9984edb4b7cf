// `etcdctl cluster recover` writes the marker file `member/RECOVER` to make the next start form a one-member cluster:
//
//   {"lastTerm":4,"lastIndex":48230,"expiresAtMs":1700000000000}
import { join } from "node:path";
import { jsonMarker, markerNames } from "../../../platform/base/index.ts";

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

export function recoveryMarkerPath(dataDir: string): string {
  return join(dataDir, "member", markerNames.recover);
}

export const recoveryFormat = jsonMarker<RecoveryMarker>(({ lastTerm, lastIndex, expiresAtMs }) =>
  [lastTerm, lastIndex, expiresAtMs].every(Number.isFinite),
);
