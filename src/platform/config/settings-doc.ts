// docs/reference/settings.md, made from the table.
import { formatNotes } from "./help.ts";
import { type Group, groups, toVariableName } from "./table/setting.ts";
import { findRow, flagsOf, ignoredFlags, type SettingName, settingNames } from "./table/settings-table.ts";

const opening = `# Settings

Generated from the table in \`src/platform/config/table/\`; do not edit. To regenerate it:
\`REWRITE_DOCS=1 npm test -- src/platform/config/settings-doc.test.ts\`.

A setting may be given as a flag, as a variable, or in the file that \`--config-file\` names: YAML, or lines of
\`ETCD_NAME=value\` by the rules of systemd's \`EnvironmentFile=\`. Precedence, highest first:
flag, file, variable, default. Giving the same value twice causes no warning; if the values differ, the one with higher
precedence applies and a warning names both. Startup fails if the old and new names of a setting have different values.
A reverse proxy warns about settings that only members use.
`;

/** The whole document; ends with a newline. */
export function settingsMarkdown(): string {
  const sections = (Object.keys(groups) as Group[]).map(formatSection);
  const ignored = ignoredFlags.map((flag) => `\`--${flag}\``).join(", ");
  return `${[opening, ...sections].join("\n")}\n## Accepted without effect\n\n${ignored}\n`;
}

function formatSection(group: Group): string {
  const rows = settingNames.filter((name) => findRow(name).group === group).map(formatRow);
  const head = "| Flag | Variable | YAML key | Type | Default | Used by | Meaning |\n|---|---|---|---|---|---|---|";
  return `## ${groups[group]}\n\n${head}\n${rows.join("\n")}\n`;
}

function formatRow(name: SettingName): string {
  const row = findRow(name);
  const flags = flagsOf(name);
  const also = flags.slice(1).map((flag) => `\`--${flag}\``);
  const meaning = formatNotes(row) + (also.length > 0 ? `. Also: ${also.join(", ")}` : "");
  const cells = [
    `\`--${row.flag}\``,
    row.environment === false ? "" : `\`${toVariableName(row.flag)}\``,
    row.yaml === null ? "" : `\`${row.yaml ?? row.flag}\``,
    row.kind.name,
    row.default === "" ? "" : `\`${row.default}\``,
    row.usedBy,
    meaning,
  ];
  return `| ${cells.map((cell) => cell.replaceAll("|", "\\|")).join(" | ")} |`;
}
