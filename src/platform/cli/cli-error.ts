/** Exit codes of etcd's tools (etcd: pkg/cobrautl/error.go). */
export const exitCodes = {
  success: 0,
  error: 1,
  badConnection: 2,
  /** For errors in standard input. */
  badInput: 3,
  /** For a flag whose value is not one of the known ones. */
  badFeature: 4,
  interrupted: 5,
  io: 6,
  badArguments: 128,
} as const;

/** Makes the program print `Error: <message>` to standard error and exit with `exitCode`. */
export class CliError extends Error {
  override readonly name = "CliError";
  readonly exitCode: number;

  constructor(exitCode: number, message: string, options?: ErrorOptions) {
    super(message, options);
    this.exitCode = exitCode;
  }
}

/** The command line is not valid for the command. */
export function badArguments(message: string, options?: ErrorOptions): CliError {
  return new CliError(exitCodes.badArguments, message, options);
}

/** Standard input is not valid for the command. */
export function badInput(message: string, options?: ErrorOptions): CliError {
  return new CliError(exitCodes.badInput, message, options);
}

/** Makes the program exit with this code; everything has been printed already. */
export class QuietExit extends Error {
  override readonly name = "QuietExit";
  readonly exitCode: number;

  constructor(exitCode: number) {
    super(`exit ${exitCode}`);
    this.exitCode = exitCode;
  }
}
