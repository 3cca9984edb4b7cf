/** The reason why a message cannot be decoded. */
export type ProtobufErrorReason =
  | "truncated"
  | "negative length"
  | "varint over 10 bytes"
  | "tag over 32 bits"
  | "field number 0"
  | "wire type of another field type"
  | "group or unknown wire type"
  | "number over 2^53"
  | "invalid UTF-8"
  | "nested too deeply";

interface ProtobufErrorPlace {
  readonly where: string;
  readonly position: number;
  readonly wireType?: number;
}

/** The bytes are not a valid message of the expected type. The only error that decoding throws, for any input. */
export class ProtobufError extends Error {
  override readonly name = "ProtobufError";
  readonly fault: ProtobufErrorReason;
  /** Full name of the message and, if known, the field: `etcdserverpb.PutRequest.key`. */
  readonly where: string;
  /** Offset in the buffer that was being decoded, in bytes. */
  readonly position: number;
  /** Wire type of the rejected tag; 0 if the error does not concern a tag. */
  readonly wireType: number;

  constructor(fault: ProtobufErrorReason, { where, position, wireType = 0 }: ProtobufErrorPlace) {
    super(`Cannot decode ${where} at byte ${position}: ${fault}`);
    this.fault = fault;
    this.where = where;
    this.position = position;
    this.wireType = wireType;
  }
}
