// PEM (RFC 7468) as found in practice: with CRLF or a byte-order mark, in UTF-16 from Windows, with text around the
// blocks or before each line, or just the DER inside of it.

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
  /** `--cert-file` */
  readonly setting: string;
  readonly path: string;
}

export interface PemBlock {
  /** `CERTIFICATE`, `EC PRIVATE KEY`, ...; undefined: the file is DER. */
  readonly label: string | undefined;
  readonly der: Buffer;
  readonly isEncrypted: boolean;
}

const blockShape = /-----BEGIN ([A-Z0-9 ]+)-----(.*?)-----END \1-----/gs;
/** First byte of every DER structure in such files: a SEQUENCE. */
const sequenceTag = 0x30;

export function pemBlocks(bytes: Buffer): PemBlock[] {
  const text = decodeText(bytes);
  const blocks = [...text.matchAll(blockShape)].map((match) => parseBlock(match[1]!, match[2]!));
  if (blocks.length > 0 || bytes[0] !== sequenceTag) return blocks;
  return [{ label: undefined, der: bytes, isEncrypted: false }];
}

function decodeText(bytes: Buffer): string {
  const isUtf16 = bytes[0] === 0xff && bytes[1] === 0xfe;
  return isUtf16 ? bytes.toString("utf16le") : bytes.toString("latin1");
}

/** Old encrypted keys are marked by headers before the data (RFC 1421). */
function parseBlock(label: string, body: string): PemBlock {
  const lines = body.split(/\r?\n|\r/);
  const data = lines.filter((line) => !line.includes(":"));
  const headers = lines.filter((line) => line.includes(":"));
  return {
    label,
    der: Buffer.from(data.join(""), "base64"),
    isEncrypted: label.startsWith("ENCRYPTED") || headers.some((line) => /ENCRYPTED/.test(line)),
  };
}
