// Shell quoting for command arguments.
import { type ByteText, toText } from "./bytes.ts";

export function quoted(text: string): string {
  return /^[\w@%+=:,./-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`;
}

/** Undefined if no argument of a program can have these bytes. */
export function quotedBytes(bytes: ByteText): string | undefined {
  const text = toText(bytes);
  return text === undefined || text.includes("\0") ? undefined : quoted(text);
}
