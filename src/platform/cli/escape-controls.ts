// Stored text can contain sequences that make a terminal hide lines, set its title or fill the clipboard.

/** The UTF-8 of a character from U+00A0 on (RFC 3629), with one character per byte. U+0080 to U+009F are controls. */
const printable = [
  String.raw`\xc2[\xa0-\xbf]|[\xc3-\xdf][\x80-\xbf]`,
  String.raw`(?:\xe0[\xa0-\xbf]|[\xe1-\xec\xee\xef][\x80-\xbf]|\xed[\x80-\x9f])[\x80-\xbf]`,
  String.raw`(?:\xf0[\x90-\xbf]|[\xf1-\xf3][\x80-\xbf]|\xf4[\x80-\x8f])[\x80-\xbf]{2}`,
].join("|");
const beyondPlainText = new RegExp(String.raw`${printable}|[^\t\n -~]`, "g");

/** Whether `escapeForTerminal` changes these bytes. */
export function hasControls(bytes: Buffer): boolean {
  for (const [found] of bytes.toString("latin1").matchAll(beyondPlainText)) if (found.length === 1) return true;
  return false;
}

/**
 * Replaces control characters other than tab and line feed with `\xNN`. So it does with invalid UTF-8, since some
 * terminals take single bytes as controls.
 */
export function escapeForTerminal(bytes: Buffer): Buffer {
  const escapeByte = (found: string): string =>
    found.length === 1 ? `\\x${found.charCodeAt(0).toString(16).padStart(2, "0")}` : found;
  return Buffer.from(bytes.toString("latin1").replace(beyondPlainText, escapeByte), "latin1");
}
