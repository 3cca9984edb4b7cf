/** What a member knows about the integrity of its own data. See docs/how-to/repair.md. */
export interface DataCondition {
  /**
   * - damaged: a file has failed its checksum, and no repair has begun.
   * - diverged: the keys differ from those of a majority, and automatic repair is off; or the member has committed
   *   entries that the leader lacks.
   * - disputed: the keys differ from those of another member, and no majority agrees.
   * - failing-disk: the data is damaged again after too many repairs.
   */
  readonly state: "intact" | "damaged" | "diverged" | "disputed" | "repairing" | "failing-disk";
  readonly detail: string;
  /** Empty if the operator has nothing to do. */
  readonly remedy: string;
  /** The repairs of the last seven days, oldest first, by the wall clock. */
  readonly repairs: readonly { readonly atMs: number; readonly cause: string }[];
  /** The paths of former backends that may have writes which the cluster lacks. Absent if there are none. */
  readonly keptBackends?: readonly string[];
}
