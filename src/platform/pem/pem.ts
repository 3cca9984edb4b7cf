// The only PEM parser (RFC 7468). It finds the blocks that Go's encoding/pem finds, so a block that an operator has
// disabled for upstream is disabled here: both markers are alone on their lines, and the data is valid base64. Unlike
// Go, it also reads byte order marks, UTF-16 from Windows, and a file that is just DER.
import { legacyHookDecode } from "@exodus/bytes/encoding-lite.js";
import { decodeBase64 } from "../base/base64.ts";

/** The contents of a file cannot be used for TLS; the message names the file and its setting. */
export class TlsFileError extends Error {
  override readonly name = "TlsFileError";
  readonly path: string;
  readonly reason: string;

  constructor(file: TlsFile, reason: string, options?: ErrorOptions) {
    super(`Cannot use ${file.path} (${file.setting}): ${reason}`, options);
    this.path = file.path;
    this.reason = reason;
  }
}

export interface TlsFile {
  /** The setting that names the file, such as `--cert-file`. */
  readonly setting: string;
  readonly path: string;
}

export interface PemBlock {
  /** The PEM label, such as `CERTIFICATE` or `EC PRIVATE KEY`. It is undefined if the file is plain DER. */
  readonly label: string | undefined;
  readonly der: Buffer;
  readonly isEncrypted: boolean;
}

/** Matches markers even if they are malformed, so that they can be reported. As in Go, END in a header is no marker. */
const marker = /-----BEGIN |^[^:]*-----END /i;
const beginLine = /^-----BEGIN (.*)-----$/;
/** First byte of every DER structure in such files: a SEQUENCE. */
const sequenceTag = 0x30;
/** Distinguishes DER from text, which can also start with 0x30 because that is the digit "0". */
const isBinary = (bytes: Buffer): boolean => bytes.subarray(0, 8).some((byte) => byte < 0x09 || byte > 0x7f);

export function pemBlocks(bytes: Buffer): PemBlock[] {
  const { blocks } = scan(bytes);
  if (blocks.length > 0 || bytes[0] !== sequenceTag || !isBinary(bytes)) return blocks;
  return [{ label: undefined, der: bytes, isEncrypted: false }];
}

/** A marker that does not belong to a valid block. */
export interface IgnoredBlock {
  readonly isCommentedOut: boolean;
  /** An explanation such as `the PEM block is truncated (line 3)`. */
  readonly reason: string;
}

export function listIgnoredBlocks(bytes: Buffer): IgnoredBlock[] {
  return scan(bytes).ignored;
}

function scan(bytes: Buffer): { blocks: PemBlock[]; ignored: IgnoredBlock[] } {
  const lines = splitLines(bytes);
  const markers = lines.flatMap((line, at) => (marker.test(line) ? [at] : []));
  const blocks: PemBlock[] = [];
  const ignored: IgnoredBlock[] = [];
  for (let index = 0; index < markers.length; index++) {
    const at = markers[index]!;
    const block = parseBlock(lines.slice(at, (markers[index + 1] ?? at) + 1));
    if (typeof block === "string") {
      ignored.push({ isCommentedOut: isComment(lines[at]!), reason: `the PEM block ${block} (line ${at + 1})` });
    } else {
      blocks.push(block);
      index++;
    }
  }
  return { blocks, ignored };
}

/** Splits a file into lines without trailing blanks or byte order marks, which concatenated files have on any line. */
function splitLines(bytes: Buffer): string[] {
  const lines = legacyHookDecode(bytes).split(/\r?\n/);
  return lines.map((line) => line.replace(/^\ufeff|(?<![ \t])[ \t]+$/g, ""));
}

function isComment(line: string): boolean {
  return line.trimStart().startsWith("#");
}

/**
 * @param lines - from one marker to the next
 * @returns the block, or what is wrong with it
 */
function parseBlock([first = "", ...body]: readonly string[]): PemBlock | string {
  if (isComment(first)) return "is commented out";
  const label = beginLine.exec(first)?.[1];
  if (label === undefined) return "does not start with a BEGIN marker alone on its line";
  const last = body.pop();
  if (last === undefined) return "is truncated";
  if (last !== `-----END ${label}-----`) return "does not end with its END marker alone on a line";
  // Old encrypted keys are marked by headers before the data (RFC 1421).
  const start = body.findIndex((line) => !line.includes(":"));
  const headers = body.slice(0, Math.max(start, 0));
  const data = body.slice(headers.length).join("");
  const der = decodeBase64(data.replace(/[ \t\r]/g, ""));
  if (der === undefined) return "is not valid base64";
  return { label, der, isEncrypted: [label, ...headers].some((line) => line.includes("ENCRYPTED")) };
}
