import type { ConfState, HardState } from "../../raft/index.ts";

/** walpb.Snapshot: records in the WAL that a snapshot of everything up to `index` was saved. */
export interface SnapshotMark {
  readonly index: number;
  readonly term: number;
  /** Written since 3.5 for every mark but the first, whose index is 0. */
  readonly confState?: ConfState;
}

/**
 * A restore writes entries that only add the members, and puts the keys into the backend directly, so no replay brings
 * them back. It leaves a snapshot and a vote in term 1, which is before any election. Either may be lost to damage.
 */
export const restoreTerm = 1;

export function isRestoreVote({ term, vote }: HardState): boolean {
  return term === restoreTerm && vote !== 0n;
}
