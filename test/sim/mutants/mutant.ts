import { readFileSync } from "node:fs";

/** A fragment of the source, and a plausible bug that replaces it. */
export interface Mutation {
  /** Relative to the repository. */
  readonly file: string;
  /** Must occur exactly once in the file. */
  readonly find: string;
  readonly replace: string;
}

/** A deliberate bug, for mutation testing. */
export interface Mutant extends Mutation {
  /** Describes the bug in one sentence. */
  readonly name: string;
  /** Other code that would compensate for the bug, and is removed too. */
  readonly also?: readonly Mutation[];
  /** Which simulation must find it. @default "cluster" */
  readonly simulation?: "cluster" | "replicas" | "proxies" | "forwarding" | "admin";
  /** Which story of the simulation "admin" must find it. */
  readonly scenario?: string;
  /** A test file with a fixed order of events, which must find it instead of a simulation. */
  readonly script?: string;
  /** Number of runs in which it must be found. */
  readonly seeds: number;
}

/** Returns the mutated source of each file by its URL. Several mutations of one file apply in order. */
export function mutateFiles(mutant: Mutant): ReadonlyMap<string, string> {
  const sources = new Map<string, string>();
  for (const mutation of [mutant, ...(mutant.also ?? [])]) {
    const url = new URL(`../../../${mutation.file}`, import.meta.url);
    sources.set(url.href, mutate(mutation, sources.get(url.href) ?? readFileSync(url, "utf8")));
  }
  return sources;
}

/** @throws {Error} If the text does not occur exactly once: then the mutant must be rewritten. */
export function mutate({ file, find, replace }: Mutation, source: string): string {
  const places = source.split(find).length - 1;
  if (places === 1) return source.replace(find, () => replace);
  throw new Error(`Cannot mutate ${JSON.stringify(find)}: it occurs in ${file} ${places} times; expected once`);
}
