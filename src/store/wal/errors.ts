/** Why the WAL cannot be written or created. "failed" is reported for every append after the one that hit the error. */
type WalErrorKind = "no-space" | "io" | "failed" | "closed" | "exists";

/** The WAL cannot be written; `cause` is the system's error if there is one. */
export class WalError extends Error {
  override readonly name = "WalError";
  readonly kind: WalErrorKind;

  constructor(kind: WalErrorKind, message: string, options?: ErrorOptions) {
    super(message, options);
    this.kind = kind;
  }
}

/** What is wrong with a WAL or a snapshot file on disk. */
export type CorruptionCode =
  | "bad-frame"
  | "bad-record"
  | "crc-mismatch"
  | "crc-chain-broken"
  | "unknown-record-type"
  | "misplaced-record"
  | "metadata-missing"
  | "metadata-conflict"
  | "index-gap"
  | "term-regression"
  | "commit-beyond-log"
  | "segment-missing"
  | "segment-name-bad"
  | "snapshot-mark-missing"
  | "snapshot-mark-mismatch"
  | "snapshot-needed"
  | "snapshot-file-bad";

interface CorruptionFacts {
  readonly code: CorruptionCode;
  /** Path of the file, or of the directory when a file is missing. */
  readonly file: string;
  /** Byte offset of the record in `file`; 0 for the file as a whole. */
  readonly offset: number;
  readonly expected: string;
  readonly found: string;
}

/** A WAL or snapshot file is corrupt. The operation that found this has not modified the file. */
export class WalCorruptionError extends Error {
  override readonly name = "WalCorruptionError";
  readonly code: CorruptionCode;
  readonly file: string;
  readonly offset: number;
  readonly expected: string;
  readonly found: string;

  constructor(facts: CorruptionFacts) {
    super(
      `Cannot read ${facts.file} at byte ${facts.offset} (${facts.code}): expected ${facts.expected}, found ${facts.found}`,
    );
    this.code = facts.code;
    this.file = facts.file;
    this.offset = facts.offset;
    this.expected = facts.expected;
    this.found = facts.found;
  }
}

/** The directory holds no WAL. */
export class WalMissingError extends Error {
  override readonly name = "WalMissingError";
}
