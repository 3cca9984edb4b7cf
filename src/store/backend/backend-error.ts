/** The disk failed a read or a write, or returned wrong data. After a failed write nothing more is written. */
export class BackendError extends Error {
  override readonly name = "BackendError";
  readonly code: "open" | "read" | "write" | "corrupt" | "newer" | "closed" | "superseded";

  constructor(code: BackendError["code"], message: string, options?: ErrorOptions) {
    super(message, options);
    this.code = code;
  }
}

/** A later release has written the database. That is not damage. */
export class NewerFormatError extends BackendError {
  readonly format: number;

  constructor(format: number) {
    super(
      "newer",
      `Cannot use the backend: a newer release wrote it (data format ${format}); install that release, or restore a snapshot that it has saved`,
    );
    this.format = format;
  }
}
