// Collects the data directories that any source of settings names, although only one is used. If that one would create
// a new member while another already holds a member, the settings are probably wrong.
import { stripQuotes } from "./leftovers.ts";
import type { GivenValue, ParsedSource } from "./readers/parsed-source.ts";
import { describeSource } from "./source.ts";

export interface NamedDataDir {
  /** The path as it was written, or the default path for a member name. */
  readonly path: string;
  /** Describes the source of the path, as a phrase that can follow "from" in a message. */
  readonly from: string;
}

/** Returns every data-dir among the given values or, if there is none, the default directory for every name. */
export function namedDataDirs(givens: readonly GivenValue[]): NamedDataDir[] {
  const named = givens.filter(({ setting }) => setting === "dataDir").flatMap(asNamed);
  const isNamed = named.length > 0;
  return isNamed ? named : givens.filter(({ setting }) => setting === "name").map(byName);
}

/**
 * Returns the data directories that a configuration file implies. With a file, upstream ignores flags and variables, so
 * if the file sets no data-dir, an upstream member has used the default directory.
 */
export function dataDirsOfFile({ givens }: ParsedSource, path: string): NamedDataDir[] {
  const named = givens.filter(({ setting }) => setting === "dataDir").flatMap(asNamed);
  if (named.length > 0) return named;
  const name = givens.findLast(({ setting }) => setting === "name");
  return [{ path: `${name?.text ?? "default"}.etcd`, from: `file ${path}, which sets no data-dir` }];
}

/**
 * Returns the path both with and without stray quotes, because the member may have been started without them before.
 */
function asNamed({ text, source }: GivenValue): NamedDataDir[] {
  const from = describeSource(source);
  const paths = new Set([text, stripQuotes(text)].filter((path) => path !== ""));
  return [...paths].map((path) => ({ path, from }));
}

function byName({ text, source }: GivenValue): NamedDataDir {
  return { path: `${text}.etcd`, from: describeSource(source) };
}
