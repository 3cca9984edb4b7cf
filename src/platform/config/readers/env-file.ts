// A configuration file in environment style: the same lines that systemd reads through EnvironmentFile=.
// The `ini` package cannot read them: it has other rules for quotes, trailing comments and continued lines.
import { findMeant } from "../ignored-restrictions.ts";
import type { ConfigWarning, ParsedSource } from "./parsed-source.ts";
import { type Assignment, scanAssignments } from "./systemd-assignments.ts";
import { readVariables, type Variable } from "./variables.ts";

const validName = /^[A-Za-z_][A-Za-z0-9_]*$/;
const invalidNameWarning = "ignored a line with an invalid variable name";
const byteOrderMark = "\ufeff";

/** Whether systemd, which is stricter, or the program itself reads the lines. */
export type LineReader = "systemd" | "etcd";

/**
 * Parses an environment-style file. It never fails, but warns about invalid names and unterminated quotes. Files that a
 * shell also reads may have `export` before a name. Such a line applies unless `reader` is "systemd", which ignores it.
 */
export function readEnvironmentFile(text: string, path: string, reader: LineReader = "etcd"): ParsedSource {
  const variables: Variable[] = [];
  const warnings: ConfigWarning[] = [];
  for (const assignment of scanAssignments(text)) {
    const { line } = assignment;
    const name = reader === "etcd" ? withoutExport(assignment.name) : assignment.name;
    const fields = { file: `${path}:${line}`, name };
    if (!validName.test(name)) {
      warnings.push({
        message: ignoredLineAdvice(name) ?? invalidNameWarning,
        fields,
        ...findMeantIn(path, [assignment]),
      });
      continue;
    }
    if (!assignment.closed) {
      warnings.push({ message: "unterminated quote: the value extends to the end of the file", fields });
    }
    variables.push({
      name,
      value: assignment.value,
      source: { kind: "file", style: "environment", path, line, key: name },
    });
  }
  const reading = readVariables(variables);
  return { givens: reading.givens, warnings: [...warnings, ...reading.warnings] };
}

/** `findMeant` for ignored lines of a file. */
export function findMeantIn(path: string, lines: readonly Assignment[]): Pick<ConfigWarning, "meant"> {
  return findMeant(
    lines.map(({ name, value, line }) => ({
      name,
      value,
      source: { kind: "file", style: "environment", path, line, key: name },
    })),
  );
}

function withoutExport(name: string): string {
  return name.replace(/^export\s+/, "");
}

/** Returns advice if systemd ignores a variable because of `export` or a byte-order mark before its name. */
export function ignoredLineAdvice(name: string): string | undefined {
  if (validName.test(name)) return undefined;
  if (validName.test(withoutExport(name))) {
    return "systemd ignores a line that begins with export: remove the word export";
  }
  if (name.startsWith(byteOrderMark) && validName.test(withoutExport(name.slice(1)))) {
    return "systemd ignores the first line because the file begins with a byte-order mark: save it without one";
  }
  return undefined;
}
