// The second half of etc/etcd.conf: every setting that is missing in the first half, which is written by hand. It is
// generated from the table, so that none is missing and no default is wrong.
import { formatNotes } from "../../src/platform/config/help.ts";
import { type Group, groups, toVariableName } from "../../src/platform/config/table/setting.ts";
import { findRow, type SettingName, settingNames } from "../../src/platform/config/table/settings-table.ts";

const lineCharsMax = 120;

/** The first line of the second half. */
export const tailMark = "## All other settings\n";

/** Variables that have an effect in the file. */
export function fileVariables(): string[] {
  return settingNames.filter(isFileSetting).map((name) => toVariableName(findRow(name).flag));
}

function isFileSetting(name: SettingName): boolean {
  const { environment, yaml } = findRow(name);
  return environment !== false && yaml !== null;
}

/** @param conf the whole file, or its first half @returns the whole file, with a new second half */
export function withTail(conf: string): string {
  const cut = conf.indexOf(tailMark);
  const head = (cut === -1 ? conf : conf.slice(0, cut)).trimEnd();
  const written = new Set([...head.matchAll(/^#(ETCD_[A-Z0-9_]+)=/gm)].map((match) => match[1]!));
  const sections = (Object.keys(groups) as Group[]).flatMap((group) => {
    const blocks = settingNames
      .filter((name) => findRow(name).group === group && isFileSetting(name))
      .filter((name) => !written.has(toVariableName(findRow(name).flag)))
      .map(formatSetting);
    return blocks.length === 0 ? [] : [`### ${groups[group]}`, ...blocks];
  });
  return `${[head, tailMark.trimEnd(), ...sections].join("\n\n")}\n`;
}

function formatSetting(name: SettingName): string {
  const row = findRow(name);
  return `${commented(`${formatNotes(row)}.`)}\n#${toVariableName(row.flag)}=${row.default}`;
}

function commented(text: string): string {
  const lines: string[] = [];
  let line = "#";
  for (const word of text.split(" ")) {
    if (line.length + 1 + word.length > lineCharsMax) {
      lines.push(line);
      line = "#";
    }
    line += ` ${word}`;
  }
  return [...lines, line].join("\n");
}
