// Reconstructs the settings that a systemd unit passes to etcd: its own variables, its environment files, and the
// flags in ExecStart=, which may refer to both.
import { ConfigError } from "./config-error.ts";
import { type NamedDataDir, namedDataDirs } from "./named-data-dirs.ts";
import { readEnvironmentFile } from "./readers/env-file.ts";
import type { ParsedSource } from "./readers/parsed-source.ts";
import { scanAssignments } from "./readers/systemd-assignments.ts";
import { readEnvironment } from "./readers/variables.ts";
import { ignoredFileWarnings, type ServiceFile } from "./service-files.ts";

/** The environment files in the order in which the unit reads them. If both set a variable, the later file wins. */
export const serviceFiles: readonly string[] = ["/etc/etcd/etcd.conf", "/etc/default/etcd"];

export interface ServiceUnit {
  /** The variables of Environment=, which the files override. */
  readonly variables: ReadonlyMap<string, string>;
  readonly files: readonly string[];
  /** etcd's arguments before variables are expanded. Undefined if a script computes them. */
  readonly words: readonly string[] | undefined;
  /** The word of ExecStart= that names etcd, which may be a name to look up in PATH. */
  readonly program?: string | undefined;
  /** The files without which systemd does not start the unit. */
  readonly requiredFiles?: readonly string[];
  /** What systemd has reported, such as User and ProtectSystem. Absent if it was not queried. */
  readonly properties?: ReadonlyMap<string, string>;
}

/** systemd/etcd.service, for where systemd cannot be queried. */
export const packagedUnit: ServiceUnit = {
  variables: new Map([["ETCD_DATA_DIR", "/var/lib/etcd/default"]]),
  files: serviceFiles,
  words: ["$DAEMON_ARGS"],
};

/** The first ExecStart= in the output of `systemctl show`, which joins the arguments with spaces and without quotes. */
export function findJoinedCommand(lines: readonly string[]): string | undefined {
  return /^ExecStart=.*?argv\[\]=(.*?) ; ignore_errors=/m.exec(lines.join("\n"))?.[1];
}

/**
 * Parses the output of `systemctl show`. Returns undefined if the unit does not exist.
 * @param argv - the exact arguments of ExecStart=, if they are known
 */
export function parseServiceUnit(lines: readonly string[], argv?: readonly string[]): ServiceUnit | undefined {
  const select = (name: string): string[] => lines.map(splitPair).flatMap(([key, text]) => (key === name ? text : []));
  const command = findJoinedCommand(lines);
  if (command === undefined) return undefined;
  const isEtcd = (word: string): boolean => /^(etcd|\/\S*\/etcd)$/.test(word);
  // Unless etcd is an argument of its own, it is in a script, which a shell splits.
  const words = argv?.some(isEtcd) ? argv : splitWords(command);
  const start = words.findIndex(isEtcd) + 1;
  const toPath = (entry: string): string => entry.replace(/ \(ignore_errors=.*/, "");
  const files = select("EnvironmentFiles");
  return {
    variables: new Map(select("Environment").flatMap(parseStringList).map(splitPair)),
    files: files.map(toPath),
    requiredFiles: files.filter((entry) => entry.endsWith("=no)")).map(toPath),
    program: words[start - 1],
    words: findArguments(words, start),
    properties: new Map(lines.map(splitPair)),
  };
}

/** systemctl and busctl print a string with special characters in double quotes, with C's escapes. */
export function parseStringList(text: string): string[] {
  const unescaped = (_: string, code: string): string =>
    code.length === 3 ? String.fromCharCode(Number.parseInt(code, 8)) : ({ n: "\n", t: "\t" }[code] ?? code);
  // An octal escape stands for one byte of UTF-8.
  const words = Buffer.from(text)
    .toString("latin1")
    .matchAll(/"((?:\\.|[^"\\])*)"|[^ ]+/g);
  return [...words].map(([word, quoted]) =>
    Buffer.from(quoted?.replace(/\\([0-7]{3}|.)/g, unescaped) ?? word, "latin1").toString(),
  );
}

/** etcd may run behind a shell or a program such as ionice, and a redirection may follow its arguments. */
function findArguments(command: readonly string[], start: number): string[] | undefined {
  const end = command.findIndex((word, at) => at >= start && /^\d?[>|&;]/.test(word));
  const words = command.slice(start, end < 0 ? undefined : end);
  const isComputed =
    command.slice(0, start).some((word) => /^ETCD_|[;&]/.test(word)) ||
    words.some((word) => /[$`]/.test(word.replace(variableReference, "")));
  return start === 0 || isComputed || !/^[-$]/.test(words[0] ?? "-") ? undefined : words;
}

const variableReference = /\$\{(\w+)\}|\$(\w+)/g;

export function splitPair(text: string): [string, string] {
  const [name = "", ...value] = text.split("=");
  return [name, value.join("=")];
}

export interface ServiceSettings {
  readonly environment: ParsedSource;
  /** All variables of the process, including those that are not settings. */
  readonly variables: ReadonlyMap<string, string>;
  readonly argv: readonly string[];
  /** Every data directory that the files name, even if a later line overrides it or systemd ignores the line. */
  readonly dataDirs: readonly NamedDataDir[];
}

export function readServiceSettings(files: readonly ServiceFile[], unit: ServiceUnit = packagedUnit): ServiceSettings {
  const assigned = new Map(
    files.flatMap(({ text, systemdText = text }) => scanAssignments(systemdText)).map((one) => [one.name, one.value]),
  );
  const variables = new Map([...unit.variables, ...assigned]);
  for (const entry of parseStringList(unit.properties?.get("UnsetEnvironment") ?? "")) {
    const [name, value] = splitPair(entry);
    if (entry === name || variables.get(name) === value) variables.set(name, "");
  }
  const sources = [
    readEnvironment(Object.fromEntries([...variables].filter(([name]) => !assigned.has(name)))),
    ...files.map(({ path, text, systemdText = text }) => readEnvironmentFile(systemdText, path, "systemd")),
  ];
  const expand = (word: string): string =>
    word.replace(variableReference, (_, braced, bare) => variables.get(braced ?? bare) ?? "");
  return {
    environment: {
      // An empty assignment cancels the earlier ones.
      givens: sources
        .flatMap(({ givens }) => givens)
        .filter(({ source }) => source.kind !== "file" || variables.get(source.key) !== ""),
      warnings: [...files.flatMap(ignoredFileWarnings), ...sources.flatMap((parsed) => parsed.warnings)],
    },
    variables,
    argv: (unit.words ?? []).flatMap((word) => (/^\$\w+$/.test(word) ? splitWords(expand(word)) : expand(word))),
    dataDirs: files.flatMap(({ path, text }) => namedDataDirs(readEnvironmentFile(text, path).givens)),
  };
}

/**
 * Points an error about an environment variable at the last line that sets it in the unit's files, because that is
 * where the value came from. Other errors are returned unchanged.
 */
export function locateInFiles(error: ConfigError, files: readonly ServiceFile[]): ConfigError {
  const { source } = error;
  if (source.kind !== "environment") return error;
  const places = files.flatMap(({ path, text }) =>
    scanAssignments(text)
      .filter(({ name }) => name === source.variable)
      .map(({ line }) => ({ path, line })),
  );
  const place = places.at(-1);
  if (place === undefined) return error;
  const { setting, given, reason, allowed, exitCode, hint } = error;
  return new ConfigError({
    setting,
    given,
    reason,
    allowed,
    exitCode,
    hint,
    source: { kind: "file", style: "environment", key: source.variable, ...place },
  });
}

/** Splits a value like systemd does for `$NAME` in a command line: at white space outside of quotes. */
function splitWords(text: string): string[] {
  return [...text.matchAll(/(?:"[^"]*"|'[^']*'|[^\s"']+)+/g)].map(([word]) =>
    word.replace(/"([^"]*)"|'([^']*)'/g, "$1$2"),
  );
}
