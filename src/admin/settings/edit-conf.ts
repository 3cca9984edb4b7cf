// Reads and changes the variables in a settings file, and leaves all its other lines as they are. Pure functions.

import { getBOMEncoding } from "@exodus/bytes/encoding-lite.js";
import { decodeFileText, scanAssignments } from "../../platform/config/index.ts";
import { AdminError } from "../error.ts";

/** Values of ETCD_* variables, in the order in which they are printed. */
export type ConfValues = ReadonlyMap<string, string>;

/** The last assignment of a variable wins, and an empty value means that it is not set. */
export function parseConf(bytes: Buffer): ConfValues {
  const all = new Map(scanAssignments(decodeFileText(bytes)).map(({ name, value }) => [name, value]));
  return new Map([...all].filter(([, value]) => value !== ""));
}

/**
 * A new variable replaces its commented-out line, if there is one. An empty value comments the variable out.
 * @throws {AdminError} unless the result, read back, has the new values and all other assignments as they were
 */
export function editConf(before: Buffer, changes: ConfValues): Buffer {
  // The file is edited as latin1, one character per byte, which preserves comments in any encoding. UTF-16 is converted
  // and a byte-order mark is removed, because systemd reads neither UTF-16 nor a line with that mark.
  const isUtf16 = getBOMEncoding(before)?.startsWith("utf-16");
  const old = (isUtf16 ? Buffer.from(decodeFileText(before)) : before).toString("latin1").replace(/^\xef\xbb\xbf/, "");
  const edited = [...changes].reduce(setVariable, old);
  const after = Buffer.from(edited, "latin1");
  const values = parseConf(after);
  const listOthers = (text: string): string =>
    JSON.stringify(scanAssignments(text).flatMap(({ name, value }) => (changes.has(name) ? [] : [name, value])));
  const isSet = [...changes].every(([variable, value]) => (values.get(variable) ?? "") === value);
  if (isSet && listOthers(edited) === listOthers(old)) return after;
  const advice = "check the settings file for an open quote, or a backslash at the end of a line";
  throw new AdminError(`cannot change ${[...changes.keys()].join(", ")} without affecting other settings: ${advice}`);
}

function setVariable(text: string, [variable, value]: readonly [string, string]): string {
  const findEnd = (part: string): string | undefined => /\r\n?|\n/.exec(part)?.[0];
  const end = findEnd(text) ?? "\n";
  // Each line includes its own line end.
  const lines: string[] = (/[^\r\n]$/.test(text) ? text + end : text).match(/[^\r\n]*(\r\n?|\n)/g) ?? [];
  const assignment = Buffer.from(`${variable}=${quotedValue(value)}`).toString("latin1");
  const active = scanAssignments(text).filter(({ name }) => name === variable);
  for (const { line } of active.toReversed()) {
    const old = takeAssignment(lines.slice(line - 1));
    lines.splice(line - 1, old.length, value === "" ? `#${old.join("#")}` : assignment + findEnd(old.at(-1)!));
  }
  if (active.length > 0 || value === "") return lines.join("");
  const at = lines.findIndex((line) => line.startsWith(`#${variable}=`));
  return (at < 0 ? [...lines, assignment + end] : lines.with(at, assignment + findEnd(lines[at]!))).join("");
}

/**
 * Returns the lines of the first assignment, which quotes and backslashes can continue over several lines. It ends at
 * the first line after which the parser would recognize another assignment.
 */
function takeAssignment(lines: readonly string[]): readonly string[] {
  const last = lines.findIndex((_, at) => scanAssignments([...lines.slice(0, at + 1), "NEXT="].join("")).length > 1);
  return last < 0 ? lines : lines.slice(0, last + 1);
}

/** Quotes a value, if necessary, in the syntax of systemd's EnvironmentFile=. */
export function quotedValue(value: string): string {
  if (/^[\w@%+=:,./[\]-]+$/.test(value)) return value;
  return `"${value.replace(/["\\`$]/g, "\\$&")}"`;
}
