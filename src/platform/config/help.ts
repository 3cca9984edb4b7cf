// The output of `etcd --help`, made from the table. Every name of every setting is in it exactly once with its dashes.
import { type Group, groups, type Setting, toVariableName } from "./table/setting.ts";
import { findRow, flagsOf, ignoredFlags, settingNames } from "./table/settings-table.ts";

const lineCharsMax = 100;
const indent = "      ";

const opening = `Usage:
  etcd [flags]              starts a member
  etcd gateway start        forwards TCP connections to a cluster
  etcd grpc-proxy start     serves a cluster's gRPC API to many clients
  etcd -h, --help           prints this text

A setting may be given as a flag (with one dash or two), as the variable in brackets, or in the configuration
file, where YAML keys are the names below without dashes. Precedence, highest first: flag, file, variable,
default (shown in quotes). A boolean flag is set by its name alone or with =true or =false.
Durations are written as 300ms, 5s or 1h30m.
`;

/** Returns the whole help text, with a trailing newline. */
export function helpText(): string {
  const sections = (Object.keys(groups) as Group[]).map(formatSection);
  return [opening, ...sections, ignoredSection()].join("\n");
}

function formatSection(group: Group): string {
  const names = settingNames.filter((name) => findRow(name).group === group);
  return `${groups[group]}:\n${names.map((name) => formatEntry(findRow(name), flagsOf(name))).join("")}`;
}

function formatEntry(row: Setting<unknown>, flags: readonly string[]): string {
  const variable = row.environment === false ? "" : `  [${toVariableName(row.flag)}]`;
  const lines = [`  --${row.flag} '${row.default}'${variable}`, ...wrapText(`${formatNotes(row)}.`)];
  const olderNames = flags.slice(1).map((flag) => `--${flag}`);
  if (olderNames.length > 0) lines.push(`${indent}Also: ${olderNames.join(", ")}`);
  return `${lines.join("\n")}\n`;
}

/** The setting's help sentence, with other facts from the table. */
export function formatNotes(row: Setting<unknown>): string {
  const notes = [row.help];
  if (row.kind.name === "choice") notes.push(row.kind.allowed);
  if (row.zeroMeans !== undefined) notes.push(`0 means ${row.zeroMeans}`);
  if (row.feature !== undefined) notes.push(`Feature gate ${row.feature}`);
  if (row.noEffect !== undefined) notes.push(`${row.noEffect.part ?? ""} has no effect`.trim());
  return notes.map((note) => note.charAt(0).toUpperCase() + note.slice(1)).join(". ");
}

function wrapText(text: string): string[] {
  const lines: string[] = [];
  let line = indent.trimEnd();
  for (const word of text.split(" ")) {
    if (line.trim() !== "" && line.length + 1 + word.length > lineCharsMax) {
      lines.push(line);
      line = "";
    }
    line = line.trim() === "" ? indent + word : `${line} ${word}`;
  }
  return [...lines, line];
}

function ignoredSection(): string {
  const names = ignoredFlags.map((flag) => `--${flag}`).join(", ");
  return `Accepted without effect:\n${wrapText(names).join("\n")}\n`;
}
