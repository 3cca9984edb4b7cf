/**
 * - `invalid-argument`: the caller's options are wrong.
 * - `authentication`: no member accepted the credentials.
 * - `unreachable`: no member responded.
 * - `io`: a file could not be read or written.
 * - `failed`: everything else.
 */
export type AdminErrorKind = "invalid-argument" | "authentication" | "unreachable" | "io" | "failed";

/** An operation failed for a reason that an operator can act on. The message is shown as it is. */
export class AdminError extends Error {
  override readonly name = "AdminError";
  readonly kind: AdminErrorKind;

  constructor(
    message: string,
    { kind = "failed", ...options }: ErrorOptions & { readonly kind?: AdminErrorKind } = {},
  ) {
    super(message, options);
    this.kind = kind;
  }
}

export function invalidArgument(message: string, options?: ErrorOptions): AdminError {
  return new AdminError(message, { ...options, kind: "invalid-argument" });
}

export function ioFailure(message: string, options?: ErrorOptions): AdminError {
  return new AdminError(message, { ...options, kind: "io" });
}
