// The part of DER (X.690) that certificates and CRLs need: a one-byte tag, a length, a value.

export interface DerValue {
  readonly tag: number;
  /** The bytes of the value, without its tag and length. */
  readonly content: Buffer;
  /** Start of the next value. */
  readonly end: number;
}

export const derTag = {
  boolean: 0x01,
  integer: 0x02,
  bitString: 0x03,
  octetString: 0x04,
  objectIdentifier: 0x06,
  utcTime: 0x17,
  generalizedTime: 0x18,
  sequence: 0x30,
  set: 0x31,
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

/** @throws {SyntaxError} If there is no complete value at `at`, or its length is not in the shortest form. */
export function derValueAt(bytes: Buffer, at: number): DerValue {
  const tag = bytes[at];
  const first = bytes[at + 1];
  if (tag === undefined || first === undefined) throw new SyntaxError("unexpected end of data");
  const lengthBytes = first < 0x80 ? 0 : first & 0x7f;
  const start = at + 2 + lengthBytes;
  const isLongTag = (tag & 0x1f) === 0x1f;
  if (isLongTag || first === 0x80 || lengthBytes > 4 || start > bytes.length) {
    throw new SyntaxError("invalid DER encoding");
  }
  const length = lengthBytes === 0 ? first : bytes.readUIntBE(at + 2, lengthBytes);
  if (lengthBytes > 0 && (length < 0x80 || bytes[at + 2] === 0)) throw new SyntaxError("invalid DER encoding");
  const end = start + length;
  if (end > bytes.length) throw new SyntaxError("unexpected end of data");
  return { tag, content: bytes.subarray(start, end), end };
}

/**
 * The values in a SEQUENCE or another constructed value.
 * @throws {SyntaxError}
 */
export function* derValuesIn(content: Buffer): Generator<DerValue> {
  for (let at = 0; at < content.length;) {
    const value = derValueAt(content, at);
    yield value;
    at = value.end;
  }
}

/** RFC 5280 allows only the forms with seconds and `Z`; Go also accepts an offset, and a UTCTime without seconds. */
const timeShapes: Readonly<Record<number, RegExp>> = {
  [derTag.utcTime]: /^(\d\d)(\d\d)(\d\d)(\d\d)(\d\d)(\d\d)?(?:Z|(?!.0000)([+-]\d\d)(\d\d))$/,
  [derTag.generalizedTime]: /^(\d{4})(\d\d)(\d\d)(\d\d)(\d\d)(\d\d)(?:Z|(?!.0000)([+-]\d\d)(\d\d))$/,
};

/**
 * A UTCTime or GeneralizedTime (RFC 5280, 4.1.2.5).
 * @throws {SyntaxError}
 */
export function derTime({ tag, content }: DerValue): Date {
  const parts = timeShapes[tag]?.exec(content.toString("latin1"));
  if (!parts) throw new SyntaxError("invalid time value");
  const [, year = "", month, day, hour, minute, second = "00", offsetHours, offsetMinutes] = parts;
  const century = year.length === 4 ? "" : Number(year) < 50 ? "20" : "19";
  const local = `${century}${year}-${month}-${day}T${hour}:${minute}:${second}`;
  const time = new Date(local + (offsetHours === undefined ? "Z" : `${offsetHours}:${offsetMinutes}`));
  // Date accepts 30 February as a day in March, so the result is compared with the input.
  const isReal = !Number.isNaN(time.getTime()) && new Date(`${local}Z`).toISOString().startsWith(local);
  if (!isReal) throw new SyntaxError("invalid time value");
  return time;
}
