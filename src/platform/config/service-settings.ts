// Reconstructs the settings that systemd/etcd.service passes to the member. They come from the unit's ETCD_DATA_DIR,
// its two environment files, and the flags in DAEMON_ARGS.
import { ConfigError } from "./config-error.ts";
import { type NamedDataDir, namedDataDirs } from "./named-data-dirs.ts";
import { readEnvironmentFile } from "./readers/env-file.ts";
import type { Given, ParsedSource } from "./readers/parsed-source.ts";
import { scanAssignments } from "./readers/systemd-assignments.ts";
import { ignoredFileWarnings, type ServiceFile } from "./service-files.ts";

/** The environment files in the order in which the unit reads them. If both set a variable, the later file wins. */
export const serviceFiles: readonly string[] = ["/etc/etcd/etcd.conf", "/etc/default/etcd"];
const serviceDataDir = "/var/lib/etcd/default";
const argumentsVariable = "DAEMON_ARGS";

export interface ServiceSettings {
  readonly environment: ParsedSource;
  readonly argv: readonly string[];
  /** Every data directory that the files name, even if a later line overrides it or systemd ignores the line. */
  readonly dataDirs: readonly NamedDataDir[];
}

export function readServiceSettings(files: readonly ServiceFile[]): ServiceSettings {
  const sources = files.map(({ path, text, systemdText = text }) => readEnvironmentFile(systemdText, path, "systemd"));
  const givens = sources.flatMap((parsed) => parsed.givens);
  const daemonArguments = files
    .flatMap(({ text, systemdText = text }) => scanAssignments(systemdText))
    .findLast(({ name }) => name === argumentsVariable);
  return {
    environment: {
      givens: givens.some(({ setting }) => setting === "dataDir") ? givens : [unitDataDir, ...givens],
      warnings: [...files.flatMap(ignoredFileWarnings), ...sources.flatMap((parsed) => parsed.warnings)],
    },
    argv: splitWords(daemonArguments?.value ?? ""),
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

const unitDataDir: Given = {
  setting: "dataDir",
  flag: "data-dir",
  text: serviceDataDir,
  source: { kind: "environment", variable: "ETCD_DATA_DIR" },
};

/** Splits a value like systemd does for `$NAME` in a command line: at white space outside of quotes. */
export function splitWords(text: string): string[] {
  return [...text.matchAll(/(?:"[^"]*"|'[^']*'|[^\s"']+)+/g)].map(([word]) =>
    word.replace(/"([^"]*)"|'([^']*)'/g, "$1$2"),
  );
}
