/** The requested revision is below the compact revision. */
export class CompactedError extends Error {
  override readonly name = "CompactedError";
  readonly code = "compacted";
  readonly revision: number;
  readonly compactRevision: number;

  constructor(revision: number, compactRevision: number) {
    super(`Cannot read revision ${revision}: the store is compacted at ${compactRevision}`);
    this.revision = revision;
    this.compactRevision = compactRevision;
  }
}

/** The requested revision has not been written yet. */
export class FutureRevisionError extends Error {
  override readonly name = "FutureRevisionError";
  readonly code = "future-revision";
  readonly revision: number;
  readonly currentRevision: number;

  constructor(revision: number, currentRevision: number) {
    super(`Cannot read revision ${revision}: the store is at ${currentRevision}`);
    this.revision = revision;
    this.currentRevision = currentRevision;
  }
}

/** A key-value in the backend is malformed: the disk is corrupt, or another program wrote to the database. */
export class CorruptPageError extends Error {
  override readonly name = "CorruptPageError";
  readonly code = "corrupt-page";
  readonly bucket: string;
  readonly keyHex: string;

  constructor(reason: string, place: { readonly bucket: string; readonly key: Buffer }) {
    const keyHex = place.key.toString("hex");
    super(`Corrupt entry ${keyHex} in bucket ${place.bucket}: ${reason}`);
    this.bucket = place.bucket;
    this.keyHex = keyHex;
  }
}

/** A key-value of etcd's buckets `key` or `meta` cannot be imported: it is malformed or out of sequence. */
export class RevisionPairError extends Error {
  override readonly name = "RevisionPairError";
  readonly code = "revision-pair";
  readonly keyHex: string;

  constructor(reason: string, key: Buffer) {
    const keyHex = key.toString("hex");
    super(`Invalid entry ${keyHex} in the imported database: ${reason}`);
    this.keyHex = keyHex;
  }
}
