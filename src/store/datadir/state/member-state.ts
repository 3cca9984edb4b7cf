// What a member records about itself in `member/STATE`.
import type { DataCondition } from "../../../platform/base/index.ts";
import type { RecoveryMarker } from "../layout/index.ts";

export interface PeerAddresses {
  readonly peerUrls: readonly string[];
  readonly clientUrls?: readonly string[];
}

/** A diverged backend must be copied from a majority. A damaged one may also be rebuilt from the WAL. */
type BackendVerdict = "diverged" | "damaged";

/** A fault that no inspection would find again. The next start that succeeds ends it. */
export type Pending = PendingFault & { readonly cause: string; readonly peers: readonly PeerAddresses[] };

type PendingFault =
  /**
   * The leader lacks entries that this member has committed, so only an operator can choose between the two histories.
   * The member stays out of raft, because a snapshot from the leader would replace its data.
   */
  | { readonly kind: "conflict" }
  /** The backend may be a copy that is ahead of the WAL. */
  | { readonly kind: "repaired" }
  | { readonly kind: "backend"; readonly backend: BackendVerdict }
  /** The WAL must not be used. The other fields come only from an interrupted repair of an earlier release. */
  | {
      readonly kind: "log";
      readonly backend?: BackendVerdict | undefined;
      readonly identity?: { readonly memberId: string; readonly clusterId: string } | undefined;
    };

export type OwnAlarm = "CORRUPT" | "NOSPACE";

export interface MemberState {
  readonly pending?: Pending | undefined;
  /** A `cluster recover` that may have begun to change the WAL. */
  readonly recovery?: RecoveryMarker | undefined;
  /**
   * The WAL was rewritten in this term, and may lack acknowledged entries until it has one of this term or a later one.
   * See `RaftOptions.lossTerm`.
   */
  readonly rebuilt?: { readonly term: number; readonly lossTerm: number } | undefined;
  /** An alarm has no cause, as its format is upstream's. The member may end only those that it has raised itself. */
  readonly ownAlarms: readonly OwnAlarm[];
  readonly repairs: DataCondition["repairs"];
}

/** This can exceed the limit on repairs, because a member renews a damaged WAL regardless of it. */
export const repairsKeptMax = 20;

export const emptyState: MemberState = { ownAlarms: [], repairs: [] };

/** Whether a start must know this state. Without the rest, an alarm stays, or more repairs are allowed. */
export function isBinding({ pending, recovery, rebuilt }: MemberState): boolean {
  return (pending ?? recovery ?? rebuilt) !== undefined;
}

export function isEmpty(state: MemberState): boolean {
  return !isBinding(state) && state.ownAlarms.length + state.repairs.length === 0;
}
