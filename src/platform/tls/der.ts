// The part of DER (X.690) needed to read and write certificate revocation lists: a tag, a length, a value.

export interface DerValue {
  readonly tag: number;
  /** Without tag and length. */
  readonly content: Buffer;
  /** Start of the next value. */
  readonly end: number;
}

export const derTag = {
  integer: 0x02,
  bitString: 0x03,
  octetString: 0x04,
  objectIdentifier: 0x06,
  utcTime: 0x17,
  generalizedTime: 0x18,
  sequence: 0x30,
} as const;

/** Encodes a value of up to 4 GiB. The parts of a constructed value are concatenated. */
export function encodeDer(tag: number, ...parts: readonly Buffer[]): Buffer {
  const content = Buffer.concat(parts);
  const { length } = content;
  if (length < 0x80) return Buffer.concat([Buffer.from([tag, length]), content]);
  const digits = length.toString(16);
  const lengthBytes = Buffer.from(digits.padStart(digits.length + (digits.length % 2), "0"), "hex");
  return Buffer.concat([Buffer.from([tag, 0x80 | lengthBytes.length]), lengthBytes, content]);
}

/** @throws {SyntaxError} If there is no complete value at `at`. */
export function derValueAt(bytes: Buffer, at: number): DerValue {
  const tag = bytes[at];
  const first = bytes[at + 1];
  if (tag === undefined || first === undefined) throw new SyntaxError("unexpected end of data");
  const lengthBytes = first < 0x80 ? 0 : first & 0x7f;
  const start = at + 2 + lengthBytes;
  if (first === 0x80 || lengthBytes > 4 || start > bytes.length) {
    throw new SyntaxError("invalid DER encoding");
  }
  const length = lengthBytes === 0 ? first : bytes.readUIntBE(at + 2, lengthBytes);
  const end = start + length;
  if (end > bytes.length) throw new SyntaxError("unexpected end of data");
  return { tag, content: bytes.subarray(start, end), end };
}

/** The values in a SEQUENCE or another constructed value. @throws {SyntaxError} */
export function* derValuesIn(content: Buffer): Generator<DerValue> {
  for (let at = 0; at < content.length; ) {
    const value = derValueAt(content, at);
    yield value;
    at = value.end;
  }
}

/** UTCTime and GeneralizedTime as in certificates (RFC 5280, 4.1.2.5): `YYMMDDHHMMSSZ`, `YYYYMMDDHHMMSSZ`. */
export function derTime({ tag, content }: DerValue): Date {
  const digits = content.toString("latin1").replace(/Z$/, "");
  const century = tag === derTag.generalizedTime ? "" : Number(digits.slice(0, 2)) < 50 ? "20" : "19";
  const parts = /^(\d{4})(\d\d)(\d\d)(\d\d)(\d\d)(\d\d)$/.exec(century + digits);
  if (parts === null) throw new SyntaxError("invalid time value");
  const [year, month, day, hour, minute, second] = parts.slice(1).map(Number) as number[];
  return new Date(Date.UTC(year!, month! - 1, day, hour, minute, second));
}
