type RaftErrorCode =
  /** The leader's commit index covers entries that this member has acknowledged but no longer has. */
  | "commitBeyondLog"
  /** This member has committed entries that the leader lacks, so a majority has lost them. */
  | "committedConflict"
  /** The state on disk cannot have been written by a correct member. */
  | "corruptState"
  /** A committed configuration change is invalid for the current configuration. */
  | "invalidConfChange";

/** Data was lost or corrupted here or on a peer. The member must stop: continuing could undo acknowledged writes. */
export class RaftError extends Error {
  override readonly name = "RaftError";
  readonly code: RaftErrorCode;
  readonly facts: { readonly [name: string]: number | bigint | string };

  constructor(code: RaftErrorCode, message: string, facts: { readonly [name: string]: number | bigint | string } = {}) {
    super(message);
    this.code = code;
    this.facts = facts;
  }
}
