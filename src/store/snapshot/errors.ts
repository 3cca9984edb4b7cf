/** A snapshot from another member is refused: it is damaged, foreign, or comes at a bad time. Nothing has changed. */
export class SnapshotRejectedError extends Error {
  override readonly name = "SnapshotRefusedError";
  readonly code = "snapshot-refused";

  constructor(reason: string, options?: ErrorOptions) {
    super(`Cannot take the snapshot: ${reason}`, options);
  }
}
