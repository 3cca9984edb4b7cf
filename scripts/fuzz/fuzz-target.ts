export interface FuzzTarget {
  readonly name: string;
  readonly samples: readonly Buffer[];
  /** Errors for invalid bytes; any other fails the run. */
  readonly refusals: readonly (abstract new (
    ...args: never[]
  ) => Error)[];
  decode(bytes: Buffer): unknown;
}
