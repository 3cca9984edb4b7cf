// Keys and values are bytes. A ByteText has one character from \0 to \xff for each byte: it compares, splits and serves
// as a map's key like any string, and orders as etcd orders keys.

export type ByteText = string & { readonly byteText: true };

export const noBytes = "" as ByteText;

export function fromBase64(base64: string | undefined): ByteText {
  return atob(base64 ?? "") as ByteText;
}

export function toBase64(bytes: ByteText): string {
  return btoa(bytes);
}

export function toArray(bytes: ByteText): Uint8Array<ArrayBuffer> {
  const array = new Uint8Array(bytes.length);
  for (let at = 0; at < bytes.length; at++) array[at] = bytes.charCodeAt(at);
  return array;
}

/** Some browsers reject calls with more arguments. */
const argumentsMax = 16_384;

export function fromArray(array: Uint8Array): ByteText {
  let bytes = "";
  for (let at = 0; at < array.length; at += argumentsMax) {
    bytes += String.fromCharCode(...array.subarray(at, at + argumentsMax));
  }
  return bytes as ByteText;
}

/** Encodes text as UTF-8. */
export function fromText(text: string): ByteText {
  return fromArray(new TextEncoder().encode(text));
}

const strictUtf8 = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });

/** Undefined if the bytes are not UTF-8. */
export function toText(bytes: ByteText): string | undefined {
  try {
    return strictUtf8.decode(toArray(bytes));
  } catch {
    return undefined;
  }
}

/** The end of the range of all keys with this prefix, in etcd's notation: "\0" if there is none. */
export function prefixEnd(prefix: ByteText): ByteText {
  for (let at = prefix.length - 1; at >= 0; at--) {
    const byte = prefix.charCodeAt(at);
    if (byte < 0xff) return (prefix.slice(0, at) + String.fromCharCode(byte + 1)) as ByteText;
  }
  return "\0" as ByteText;
}

/** Without an end, the range is a single key. The end "\0" means that there is no upper bound. */
export function isInRange(
  key: ByteText,
  range: { readonly key: ByteText; readonly end?: ByteText | undefined },
): boolean {
  if (range.end === undefined) return key === range.key;
  return key >= range.key && (range.end === "\0" || key < range.end);
}

/** The first key after this one. */
export function keyAfter(key: ByteText): ByteText {
  return `${key}\0` as ByteText;
}

/** Undefined unless the text consists of hex digit pairs, optionally separated by white space. */
export function fromHex(text: string): ByteText | undefined {
  const digits = text.replace(/\s+/g, "");
  if (digits.length % 2 !== 0 || /[^0-9a-f]/i.test(digits)) return undefined;
  return digits.replace(/../g, (pair) => String.fromCharCode(Number.parseInt(pair, 16))) as ByteText;
}

const bytesPerHexLine = 16;

/** Formats bytes as pairs of hex digits, sixteen per line. */
export function toHex(bytes: ByteText): string {
  const lines: string[] = [];
  for (let at = 0; at < bytes.length; at += bytesPerHexLine) {
    const line = bytes.slice(at, at + bytesPerHexLine);
    lines.push(Array.from(line, (byte) => hexByte(byte.charCodeAt(0))).join(" "));
  }
  return lines.join("\n");
}

function hexByte(byte: number): string {
  return byte.toString(16).padStart(2, "0");
}
