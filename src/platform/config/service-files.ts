// The files that a unit reads with EnvironmentFile=. systemd silently ignores what it cannot read in them.
import { configFileStyle, type ReadFile } from "./readers/config-file.ts";
import { findMeantIn, ignoredLineAdvice, readEnvironmentFile } from "./readers/env-file.ts";
import { decodeFileText } from "./readers/file-text.ts";
import type { ConfigWarning } from "./readers/parsed-source.ts";
import { scanAssignments } from "./readers/systemd-assignments.ts";

/** The appliance's units set this variable to the paths of their environment files, separated by colons. */
const filesVariable = "SETTINGS_FILES";

export interface ServiceFile {
  readonly path: string;
  /** The content of the file as an editor shows it. */
  readonly text: string;
  /** The content as systemd sees it, if that differs. systemd keeps a byte-order mark, and ignores a UTF-16 file. */
  readonly systemdText?: string;
}

export function decodeServiceFile(path: string, bytes: Uint8Array): ServiceFile {
  const text = decodeFileText(bytes);
  if (bytes.includes(0)) return { path, text, systemdText: "" };
  const hasByteOrderMark = bytes[0] === 0xef && bytes[1] === 0xbb && bytes[2] === 0xbf;
  return { path, text, ...(hasByteOrderMark && { systemdText: `\ufeff${text}` }) };
}

/** A file that cannot be read counts as empty: the units require none, and some may be readable only by root. */
export async function readServiceFile(path: string, readFile: ReadFile): Promise<ServiceFile> {
  return decodeServiceFile(path, await readFile(path).catch(() => new Uint8Array()));
}

/** Whether the file is meant for --config-file. systemd finds no variable in it, and does not complain. */
export function isYamlFile({ text }: ServiceFile): boolean {
  const hasVariable = scanAssignments(text).some(({ name }) => /^\w+$/.test(name));
  return !hasVariable && /^\s*(\{|[\w"'-]+ *:)/m.test(text) && configFileStyle(text) === "yaml";
}

export interface UnitEnvironment {
  readonly env: Readonly<Record<string, string | undefined>>;
  readonly readFile: ReadFile;
}

/** The files of the unit that started this process; none without a unit. */
export function readUnitFiles({ env, readFile }: UnitEnvironment): Promise<ServiceFile[]> {
  const paths = (env[filesVariable] ?? "").split(":").filter((path) => path !== "");
  return Promise.all(paths.map((path) => readServiceFile(path, readFile)));
}

export function ignoredFileWarnings({ path, text, systemdText }: ServiceFile): ConfigWarning[] {
  if (systemdText !== "") return [];
  const message = "systemd ignores a file that is not UTF-8: save it in that encoding";
  return [{ message, fields: { file: path }, ...findMeantIn(path, scanAssignments(text)) }];
}

/** The warnings of `etcd --check-config` about the lines of these files. */
export function listFileWarnings(files: readonly ServiceFile[]): ConfigWarning[] {
  return files.flatMap((file) => [
    ...ignoredFileWarnings(file),
    ...readEnvironmentFile(file.systemdText ?? file.text, file.path, "systemd").warnings,
  ]);
}

/** Settings in these files that never reach the program, as systemd finds no variable in their lines. */
export function ignoredLineWarnings(files: readonly ServiceFile[]): ConfigWarning[] {
  return files.flatMap((file) => [
    ...ignoredFileWarnings(file),
    ...scanAssignments(file.systemdText ?? file.text).flatMap(({ name, line }) => {
      const message = ignoredLineAdvice(name);
      return message === undefined ? [] : [{ message, fields: { file: `${file.path}:${line}`, name } }];
    }),
  ]);
}
