// The file of `--limits-file`:
//
//   default:
//     requests-per-second: 1000
//     bytes-in-flight: 64MiB
//     watches: 1000
//   users:
//     ann:
//       requests-per-second: none
//       prefixes:
//         app/: { keys: 10000, bytes: 100MiB }
//
// A user without a limit of its own has the default. `none` means no limit.
import { isAlias, isMap, isScalar, LineCounter, type Pair, parseDocument, type Scalar, type YAMLMap } from "yaml";
import { expandSize } from "../../platform/base/index.ts";
import { replacementCharacter } from "../../platform/config/index.ts";
import type { Limits, LimitsTable, PrefixLimits } from "../api/index.ts";

/** The maximum number of prefixes with limits, across all users. The member has to track the size of each. */
const prefixesMax = 1_000;

const noLimits: Limits = {
  requestsPerSecond: undefined,
  bytesInFlight: undefined,
  watches: undefined,
  prefixes: new Map(),
};

/** The allowed keys of a map, with functions that read their values. */
type Fields<Found> = Readonly<Record<string, (reader: Reader, pair: Pair, found: Found) => Found>>;

const count = (reader: Reader, pair: Pair) => reader.number(pair, { unit: /^$/, expected: "a number" });
const bytes = (reader: Reader, pair: Pair) =>
  reader.number(pair, { unit: /^(?:[KMGT]iB)?$/, expected: "a number of bytes such as 64MiB" });

const prefixFields: Fields<PrefixLimits> = {
  keys: (reader, pair, found) => ({ ...found, keys: count(reader, pair) }),
  bytes: (reader, pair, found) => ({ ...found, bytes: bytes(reader, pair) }),
};

const limitFields: Fields<Limits> = {
  "requests-per-second": (reader, pair, found) => ({ ...found, requestsPerSecond: count(reader, pair) }),
  "bytes-in-flight": (reader, pair, found) => ({ ...found, bytesInFlight: bytes(reader, pair) }),
  watches: (reader, pair, found) => ({ ...found, watches: count(reader, pair) }),
  prefixes: (reader, pair, found) => {
    const prefixes = new Map(found.prefixes);
    for (const below of reader.pairs(pair, "prefixes, each with keys or bytes")) {
      const prefix = Buffer.from(reader.name(below)).toString("latin1");
      const nothing = { keys: undefined, bytes: undefined };
      prefixes.set(prefix, reader.fields(below, prefixFields, nothing));
    }
    return { ...found, prefixes };
  },
};

/** @throws {Error} one line with file, line number, and what is allowed */
export function readLimitsFile(text: string, path: string): LimitsTable {
  const reader = new Reader(text, path);
  const users = new Map<string, Limits>();
  let all = noLimits;
  const top = reader.top();
  for (const pair of top) {
    const name = reader.name(pair);
    if (name === "default") all = reader.fields(pair, limitFields, noLimits);
    else if (name !== "users") throw reader.errorFor(pair, `${quoted(name)}`, "default or users");
  }
  for (const pair of top.filter((one) => reader.name(one) === "users")) {
    for (const user of reader.pairs(pair, "names of users, each with limits")) {
      users.set(reader.name(user), reader.fields(user, limitFields, all));
    }
  }
  const prefixes = [all, ...users.values()].flatMap((limits) => [...limits.prefixes.keys()]);
  if (new Set(prefixes).size > prefixesMax) {
    throw new Error(`${path}: ${new Set(prefixes).size} prefixes; expected at most ${prefixesMax}`);
  }
  return { default: all, users };
}

class Reader {
  readonly #path: string;
  readonly #lines = new LineCounter();
  readonly #document: ReturnType<typeof parseDocument>;

  constructor(text: string, path: string) {
    this.#path = path;
    // The parser's check for duplicate keys is quadratic, and takes minutes for 100,000 users. `#unique` replaces it.
    const options = { lineCounter: this.#lines, logLevel: "error", uniqueKeys: false } as const;
    this.#document = parseDocument(text, options);
    const [error] = this.#document.errors;
    if (error === undefined) return;
    const [reason] = error.message.split(/ at line \d|\n/);
    throw this.#errorAt(error.pos[0], reason!, "YAML");
  }

  top(): readonly Pair[] {
    const { contents } = this.#document;
    if (contents === null || (isScalar(contents) && contents.value === null)) return [];
    if (isMap(contents)) return this.#unique((contents as YAMLMap).items);
    throw this.#errorAt(0, "the file is not a map", "default and users");
  }

  name({ key }: Pair): string {
    const { source, value } = key as Scalar;
    return isScalar(key) ? (typeof value === "string" ? value : (source ?? String(value))) : "";
  }

  /** The entries of the map in a value. */
  pairs(pair: Pair, expected: string): readonly Pair[] {
    if (isMap(pair.value)) return this.#unique((pair.value as YAMLMap).items);
    if (pair.value === null || (isScalar(pair.value) && pair.value.value === null)) return [];
    throw this.errorFor(pair, quoted(this.name(pair)), expected);
  }

  #unique(pairs: readonly Pair[]): readonly Pair[] {
    const names = new Set<string>();
    for (const pair of pairs) {
      const name = this.name(pair);
      // The limits would silently apply to no user or key.
      if (name.includes(replacementCharacter)) throw this.errorFor(pair, "the name is not UTF-8", "a file in UTF-8");
      if (isAlias(pair.key) || isAlias(pair.value)) {
        throw this.errorFor(pair, "YAML aliases are not supported", "the value itself, or shared limits under default");
      }
      if (names.has(name)) throw this.errorFor(pair, "Map keys must be unique", "YAML");
      names.add(name);
    }
    return pairs;
  }

  fields<Found>(pair: Pair, fields: Fields<Found>, initial: Found): Found {
    const names = Object.keys(fields).join(", ");
    return this.pairs(pair, names).reduce((found, field) => {
      const name = this.name(field);
      const read = Object.hasOwn(fields, name) ? fields[name] : undefined;
      if (read === undefined) throw this.errorFor(field, quoted(name), `one of ${names}`);
      return read(this, field, found);
    }, initial);
  }

  /** Parses a limit. Returns undefined for `none`. */
  number(pair: Pair, { unit, expected }: { readonly unit: RegExp; readonly expected: string }): number | undefined {
    const given = isScalar(pair.value) ? String(pair.value.source ?? pair.value.value) : "";
    if (given === "none") return undefined;
    const [, digits = "", suffix = ""] = /^(\d+) ?([A-Za-z]*)$/.exec(given) ?? [];
    const value = Number(expandSize(given));
    if (digits !== "" && unit.test(suffix) && value >= 1 && Number.isSafeInteger(value)) {
      return value;
    }
    throw this.errorFor(pair, `${this.name(pair)} is ${quoted(given)}`, `${expected}, at least 1, or none`);
  }

  errorFor({ key }: Pair, what: string, expected: string): Error {
    return this.#errorAt((key as Scalar | null)?.range?.[0] ?? 0, what, expected);
  }

  #errorAt(offset: number, what: string, expected: string): Error {
    const line = Math.max(1, this.#lines.linePos(offset).line);
    return new Error(`${this.#path}:${line}: ${what}; expected ${expected}`);
  }
}

function quoted(text: string): string {
  return JSON.stringify(text.length > 100 ? `${text.slice(0, 100)}…` : text);
}
