/**
 * "corrupt": the file violates its own format. "unsupported": it is valid, but uses a feature not supported here.
 * "limit": it, or the data to write, exceeds a limit of this module. "source": the records to write are out of order,
 * or differ from the planned ones.
 * "no-bucket": the file has no bucket of that name.
 */
export type BoltErrorCode = "corrupt" | "unsupported" | "limit" | "source" | "no-bucket";

/** A bbolt file cannot be read, or cannot be written from the given records. */
export class BoltError extends Error {
  override readonly name = "BoltError";
  readonly code: BoltErrorCode;

  constructor(code: BoltErrorCode, message: string) {
    super(message);
    this.code = code;
  }
}
