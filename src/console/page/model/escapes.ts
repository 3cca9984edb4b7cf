// Keys as displayed and typed: UTF-8, with backslash escapes for invalid bytes and invisible characters. The displayed
// form parses back to the same bytes.
import { type ByteText, fromText, toText } from "./bytes.ts";

/** Invisible characters, and those that affect how others render. Private-use characters count as invisible. */
const unseen = /[\p{C}\p{Zl}\p{Zp}\u00a0\u2000-\u200a\u202f\u205f\u3000\ufffd]/u;
const plainAscii = /^[ -[\]-~]*$/;

const shortEscapes: Readonly<Record<string, string>> = { "\\": "\\\\", "\n": "\\n", "\r": "\\r", "\t": "\\t" };

function escapeCharacter(character: string): string {
  const short = shortEscapes[character];
  if (short !== undefined) return short;
  if (!unseen.test(character)) return character;
  const code = character.codePointAt(0)!;
  if (code < 0x80) return `\\x${code.toString(16).padStart(2, "0")}`;
  return `\\u{${code.toString(16)}}`;
}

/** Length of the UTF-8 sequence that starts with this byte. */
function lengthByFirst(byte: number): number {
  if (byte < 0x80) return 1;
  if (byte < 0xe0) return 2;
  return byte < 0xf0 ? 3 : 4;
}

export function showBytes(bytes: ByteText): string {
  if (plainAscii.test(bytes)) return bytes;
  const whole = toText(bytes);
  if (whole !== undefined) return Array.from(whole, escapeCharacter).join("");
  let shown = "";
  for (let at = 0; at < bytes.length;) {
    const length = lengthByFirst(bytes.charCodeAt(at));
    const character = toText(bytes.slice(at, at + length) as ByteText);
    if (character === undefined) {
      shown += `\\x${bytes.charCodeAt(at).toString(16).padStart(2, "0")}`;
      at += 1;
    } else {
      shown += escapeCharacter(character);
      at += length;
    }
  }
  return shown;
}

const escapeOrText = /\\(?:x([0-9a-f]{2})|u([0-9a-f]{4})|u\{([0-9a-f]{1,6})\}|([\\nrt]))|([^\\]+)/giy;
const shortMeanings: Readonly<Record<string, string>> = { "\\": "\\", n: "\n", r: "\r", t: "\t" };

type ParsedBytes =
  | { readonly kind: "bytes"; readonly bytes: ByteText }
  /** @param at position of the invalid escape */
  | { readonly kind: "invalid"; readonly at: number };

export function parseBytes(text: string): ParsedBytes {
  let bytes = "";
  escapeOrText.lastIndex = 0;
  for (let at = 0; at < text.length; at = escapeOrText.lastIndex) {
    const match = escapeOrText.exec(text);
    if (match === null) return { kind: "invalid", at };
    const [, byte, shortCode, longCode, letter, plain] = match;
    const code = Number.parseInt(shortCode ?? longCode ?? "0", 16);
    if (code > 0x10ffff) return { kind: "invalid", at };
    if (byte !== undefined) bytes += String.fromCharCode(Number.parseInt(byte, 16));
    else if (letter !== undefined) bytes += shortMeanings[letter.toLowerCase()];
    else bytes += fromText(plain ?? String.fromCodePoint(code));
  }
  return { kind: "bytes", bytes: bytes as ByteText };
}
