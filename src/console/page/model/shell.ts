// Shell quoting for command arguments.
import { type ByteText, toText } from "./bytes.ts";

export function quoted(text: string): string {
  return /^[\w@%+=:,./-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`;
}

/** Quotes bytes for the shell. Returns undefined if they are not valid UTF-8 or contain a zero byte. */
export function quotedBytes(bytes: ByteText): string | undefined {
  const text = toText(bytes);
  return text === undefined || text.includes("\0") ? undefined : quoted(text);
}
