// Reads and changes the variables in a settings file, and leaves all its other lines as they are. Pure functions.

import { decodeFileText, scanAssignments } from "../../platform/config/index.ts";

/** Values of ETCD_* variables, in the order in which they are printed. */
export type ConfValues = ReadonlyMap<string, string>;

/** The last assignment of a variable wins, and an empty value means that it is not set. */
export function parseConf(bytes: Buffer): ConfValues {
  const all = new Map(scanAssignments(decodeFileText(bytes).text).map(({ name, value }) => [name, value]));
  return new Map([...all].filter(([, value]) => value !== ""));
}

/** A new variable replaces its commented-out line, if there is one. An empty value comments the variable out. */
export function editConf(before: Buffer, changes: ConfValues): Buffer {
  // The file is edited as latin1, one character per byte, which preserves comments in any encoding. UTF-16 is converted
  // and a byte-order mark is removed, because systemd reads neither UTF-16 nor a line with that mark.
  const isUtf16 = before.includes(0);
  const text = (isUtf16 ? Buffer.from(decodeFileText(before).text) : before).toString("latin1");
  const lines = text.replace(/^\xef\xbb\xbf|\n+$/g, "").split("\n");
  for (const [variable, value] of changes) setVariable(lines, { variable, value });
  return Buffer.from(`${lines.join("\n")}\n`, "latin1");
}

function setVariable(lines: string[], { variable, value }: { variable: string; value: string }): void {
  const assignment = Buffer.from(`${variable}=${quotedValue(value)}`).toString("latin1");
  const replace = (old: string): string[] => `${assignment}${old.endsWith("\r") ? "\r" : ""}`.split("\n");
  const active = scanAssignments(lines.join("\n")).filter(({ name }) => name === variable);
  for (const { line } of active.toReversed()) {
    const old = takeAssignment(lines.slice(line - 1));
    lines.splice(line - 1, old.length, ...(value === "" ? old.map((one) => `#${one}`) : replace(old[0]!)));
  }
  if (active.length > 0 || value === "") return;
  const commented = lines.findIndex((line) => line.startsWith(`#${variable}=`));
  if (commented < 0) lines.push(...replace(lines.at(-1)!));
  else lines.splice(commented, 1, ...replace(lines[commented]!));
}

/**
 * Returns the lines of the first assignment, which quotes and backslashes can continue over several lines. It ends at
 * the first line after which the parser would recognize another assignment.
 */
function takeAssignment(lines: readonly string[]): readonly string[] {
  const last = lines.findIndex((_, at) => scanAssignments([...lines.slice(0, at + 1), "NEXT="].join("\n")).length > 1);
  return last < 0 ? lines : lines.slice(0, last + 1);
}

/** Quotes a value, if necessary, in the syntax of systemd's EnvironmentFile=. */
export function quotedValue(value: string): string {
  if (/^[\w@%+=:,./[\]-]+$/.test(value)) return value;
  return `"${value.replace(/["\\`$]/g, "\\$&")}"`;
}
