// Settings files as editors save them: UTF-8 or UTF-16, with or without a byte-order mark, and with any line ends.
// Comments may have any encoding with ASCII's line ends, such as Latin-1 or GBK; values must be UTF-8.

export interface FileText {
  /** Lines end with "\n". Invalid UTF-8 becomes U+FFFD. */
  readonly text: string;
  /** Whether there was invalid UTF-8. */
  readonly isDamaged: boolean;
}

/** The character that the decoder substitutes for invalid UTF-8. */
export const replacementCharacter = "\ufffd";

export function decodeFileText(bytes: Uint8Array): FileText {
  const encoding = detectEncoding(bytes);
  let text: string;
  let isDamaged = false;
  try {
    text = new TextDecoder(encoding, { fatal: true }).decode(bytes);
  } catch {
    text = new TextDecoder(encoding).decode(bytes);
    isDamaged = true;
  }
  return { text: text.replace(/\r\n?/g, "\n"), isDamaged };
}

/**
 * Decodes a file that contains only a password, such as a Docker secret, and removes trailing newlines.
 * @throws {Error} if the file is neither UTF-8 nor UTF-16
 */
export function decodePasswordFile(bytes: Uint8Array, path: string): string {
  const { text, isDamaged } = decodeFileText(bytes);
  if (isDamaged) throw new Error(`Cannot use ${path}: it is not UTF-8; save it in that encoding`);
  return text.replace(/\n+$/, "");
}

/** UTF-16 is recognized by its byte-order mark, or by the zero byte in an ASCII character. UTF-8 text has no zeros. */
function detectEncoding([first, second]: Uint8Array): "utf-8" | "utf-16le" | "utf-16be" {
  if ((first === 0xff && second === 0xfe) || (first !== 0 && second === 0)) return "utf-16le";
  if ((first === 0xfe && second === 0xff) || (first === 0 && second !== undefined)) {
    return "utf-16be";
  }
  return "utf-8";
}
