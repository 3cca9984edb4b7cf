/**
 * The log has a request that this program cannot apply: if it continued, its data would differ from that of other
 * members.
 */
export class UnsupportedEntryError extends Error {
  override readonly name = "UnsupportedEntryError";
  readonly code = "unsupported-entry";

  /** `kind` is the request's name in InternalRaftRequest. */
  constructor(kind: string) {
    super(
      `Cannot apply a request of kind ${kind}, which this version does not support; this member cannot run in a cluster that uses it`,
    );
  }
}
