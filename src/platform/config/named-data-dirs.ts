// Every data directory that is named anywhere. One of them is used. But if that would create a new member while another
// directory already has one, the settings are probably wrong.
import { stripQuotes } from "./leftovers.ts";
import type { Given, ParsedSource } from "./readers/parsed-source.ts";
import { describeSource } from "./source.ts";

export interface NamedDataDir {
  /** As written, or as derived from a name. */
  readonly path: string;
  /** A phrase that fits after "from". */
  readonly from: string;
}

/** From flags and variables. */
export function namedDataDirs(givens: readonly Given[]): NamedDataDir[] {
  const named = givens.filter(({ setting }) => setting === "dataDir").flatMap(asNamed);
  const isNamed = named.length > 0;
  return isNamed ? named : givens.filter(({ setting }) => setting === "name").map(byName);
}

/**
 * From a configuration file. Upstream etcd then reads nothing else, so without a directory in the file, its member uses
 * the default.
 */
export function dataDirsOfFile({ givens }: ParsedSource, path: string): NamedDataDir[] {
  const named = givens.filter(({ setting }) => setting === "dataDir").flatMap(asNamed);
  if (named.length > 0) return named;
  const name = givens.findLast(({ setting }) => setting === "name");
  return [{ path: `${name?.text ?? "default"}.etcd`, from: `file ${path}, which sets no data-dir` }];
}

/** Also tries the path without quotes that became part of it: the member may have been started without them. */
function asNamed({ text, source }: Given): NamedDataDir[] {
  const from = describeSource(source);
  const paths = new Set([text, stripQuotes(text)].filter((path) => path !== ""));
  return [...paths].map((path) => ({ path, from }));
}

function byName({ text, source }: Given): NamedDataDir {
  return { path: `${text}.etcd`, from: describeSource(source) };
}
