/**
 * A snapshot from another member is rejected: it is damaged, foreign, or cannot be applied right now. Nothing has
 * changed.
 */
export class SnapshotRejectedError extends Error {
  override readonly name = "SnapshotRejectedError";
  readonly code = "snapshot-refused";

  constructor(reason: string, options?: ErrorOptions) {
    super(`Cannot accept the snapshot: ${reason}`, options);
  }
}
