/** A piece of the source, and a plausible mistake in its place. */
export interface Piece {
  /** Relative to the repository. */
  readonly file: string;
  /** Must occur exactly once in the file. */
  readonly find: string;
  readonly replace: string;
}

/** A known mistake. */
export interface Mutant extends Piece {
  /** Describes the mistake in one sentence. */
  readonly name: string;
  /** Other code that would compensate for the mistake, and is removed too. */
  readonly also?: readonly Piece[];
  /** Which simulation must find it. @default "cluster" */
  readonly simulation?: "cluster" | "replicas";
  /** Number of runs in which it must be found. */
  readonly seeds: number;
}

export function piecesOf(mutant: Mutant): readonly Piece[] {
  return [mutant, ...(mutant.also ?? [])];
}

/** @throws {Error} If the text does not occur exactly once: then the mistake must be rewritten. */
export function mutate({ file, find, replace }: Piece, source: string): string {
  const places = source.split(find).length - 1;
  if (places === 1) return source.replace(find, () => replace);
  throw new Error(`Cannot plant ${JSON.stringify(find)}: it is in ${file} ${places} times, want once`);
}
