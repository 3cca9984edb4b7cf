import type { ConfState } from "../../raft/index.ts";

/** walpb.Snapshot: records in the WAL that a snapshot of everything up to `index` was saved. */
export interface SnapshotMark {
  readonly index: number;
  readonly term: number;
  /** Written since 3.5 for every mark but the first, whose index is 0. */
  readonly confState?: ConfState;
}
