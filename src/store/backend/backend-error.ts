/** The disk failed a read or a write, or returned wrong data. After a failed write nothing more is written. */
export class BackendError extends Error {
  override readonly name = "BackendError";
  readonly code: "open" | "read" | "write" | "corrupt" | "closed" | "superseded";

  constructor(code: BackendError["code"], message: string, options?: ErrorOptions) {
    super(message, options);
    this.code = code;
  }
}
