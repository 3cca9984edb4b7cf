// Files as editors save them: UTF-8, or UTF-16 with a byte-order mark, and with any line ends. Comments may have any
// encoding with ASCII's line ends, such as Latin-1 or GBK; values must be UTF-8.
import { legacyHookDecode } from "@exodus/bytes/encoding-lite.js";

/** The character that the decoder substitutes for invalid UTF-8. */
export const replacementCharacter = "\ufffd";

/** Lines end with "\n". */
export function decodeFileText(bytes: Uint8Array): string {
  return legacyHookDecode(bytes).replace(/\r\n?/g, "\n");
}

/** Whether the file had neither of the two encodings. UTF-16 without its mark shows as zeros. */
export function isMisdecoded(text: string): boolean {
  return text.includes(replacementCharacter) || text.includes("\0");
}

/**
 * Decodes a file that contains only a password, such as a Docker secret, and removes trailing newlines.
 * @throws {Error} if the file is neither UTF-8 nor UTF-16
 */
export function decodePasswordFile(bytes: Uint8Array, path: string): string {
  const text = decodeFileText(bytes);
  if (isMisdecoded(text)) throw new Error(`Cannot use ${path}: it is not UTF-8; save it in that encoding`);
  return text.replace(/\n+$/, "");
}
