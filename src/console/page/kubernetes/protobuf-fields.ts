// Protobuf's wire format, without a schema: a message is a list of numbered fields.

export type WireValue =
  | { readonly kind: "integer"; readonly value: bigint }
  | { readonly kind: "fixed"; readonly bytes: Uint8Array }
  | { readonly kind: "bytes"; readonly bytes: Uint8Array };

export interface WireField {
  readonly number: number;
  readonly value: WireValue;
}

/** @throws {RangeError} if the bytes are not a valid message */
export function readFields(message: Uint8Array): readonly WireField[] {
  const fields: WireField[] = [];
  let at = 0;
  const varint = (): bigint => {
    let value = 0n;
    for (let shift = 0n; shift < 70n; shift += 7n) {
      const byte = message[at++];
      if (byte === undefined) throw new RangeError("truncated varint");
      value |= BigInt(byte & 0x7f) << shift;
      if (byte < 0x80) return BigInt.asIntN(64, value);
    }
    throw new RangeError("varint is too long");
  };
  const take = (length: number): Uint8Array => {
    if (length < 0 || at + length > message.length) {
      throw new RangeError("truncated field");
    }
    at += length;
    return message.subarray(at - length, at);
  };
  while (at < message.length) {
    const tag = Number(varint());
    const number = tag >> 3;
    if (number < 1) throw new RangeError("invalid field number");
    fields.push({ number, value: readValue(tag & 7, { varint, take }) });
  }
  return fields;
}

function readValue(
  wireType: number,
  { varint, take }: { varint: () => bigint; take: (length: number) => Uint8Array },
): WireValue {
  switch (wireType) {
    case 0:
      return { kind: "integer", value: varint() };
    case 1:
      return { kind: "fixed", bytes: take(8) };
    case 2:
      return { kind: "bytes", bytes: take(Number(varint())) };
    case 5:
      return { kind: "fixed", bytes: take(4) };
    default:
      throw new RangeError(`unknown wire type ${wireType}`);
  }
}
