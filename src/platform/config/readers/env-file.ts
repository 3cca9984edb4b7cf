// A configuration file in environment style: the same lines that systemd reads through EnvironmentFile=.
//
// The ini package and systemd have different rules for quotes (JSON), comments at the end of a line, continued lines,
// sections and lists. So the text is first parsed by systemd's rules. Then each assignment goes through ini in the one
// form that means the same to both: NAME="JSON string in ASCII", on a separate line.
import { parse as parseIni } from "ini";
import type { ConfigWarning, ParsedSource } from "./parsed-source.ts";
import { type Assignment, scanAssignments } from "./systemd-assignments.ts";
import { readVariables, type Variable } from "./variables.ts";

const validName = /^[A-Za-z_][A-Za-z0-9_]*$/;
const noVariable = "ignored a line whose name is no variable name";
const byteOrderMark = "\ufeff";

/** Whether systemd, which is stricter, or the program itself reads the lines. */
export type LineReader = "systemd" | "etcd";

/**
 * Any text can be read; ignored lines cause a warning. In files that a shell reads as well, `export` may precede a
 * name: systemd ignores such a line, but here it counts.
 */
export function readEnvironmentFile(text: string, path: string, reader: LineReader = "etcd"): ParsedSource {
  const variables: Variable[] = [];
  const warnings: ConfigWarning[] = [];
  for (const assignment of scanAssignments(text)) {
    const { line } = assignment;
    const name = reader === "etcd" ? withoutExport(assignment.name) : assignment.name;
    const fields = { file: `${path}:${line}`, name };
    if (!validName.test(name)) {
      warnings.push({ message: passedOverAdvice(name) ?? noVariable, fields });
      continue;
    }
    if (!assignment.closed) {
      warnings.push({ message: "a quote is never closed: the value ends with the file", fields });
    }
    variables.push({
      name,
      value: valueThroughIni(assignment),
      source: { kind: "file", style: "environment", path, line, key: name },
    });
  }
  const reading = readVariables(variables);
  return { givens: reading.givens, warnings: [...warnings, ...reading.warnings] };
}

function withoutExport(name: string): string {
  return name.replace(/^export\s+/, "");
}

/** What to do about a line with a variable that systemd does not find. */
export function passedOverAdvice(name: string): string | undefined {
  if (validName.test(name)) return undefined;
  if (validName.test(withoutExport(name))) {
    return "systemd passes over a line that begins with export: take away the word export";
  }
  if (name.startsWith(byteOrderMark) && validName.test(withoutExport(name.slice(1)))) {
    return "systemd passes over the first line, as the file begins with a byte-order mark: save it without one";
  }
  return undefined;
}

/** Ini converts the words true, false and null to JavaScript's values, hence the `String`. */
function valueThroughIni(assignment: Assignment): string {
  return String(parseIni(`value=${asciiJson(assignment.value)}`).value);
}

function asciiJson(value: string): string {
  return JSON.stringify(value).replace(
    /[^\x20-\x7e]/g,
    (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, "0")}`,
  );
}
