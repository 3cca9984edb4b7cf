import { assert } from "../../platform/base/index.ts";
import { Reader } from "./reader.ts";

/** The fields that all messages have. */
export interface AnyMessage {
  /** Fields unknown to this version: their raw bytes with tags, written back after the known ones. */
  readonly unknown: Buffer | undefined;
}

/** The type-specific functions of a codec; `defineCodec` adds the rest. */
interface CodecParts<T> {
  /** Full name, `etcdserverpb.PutRequest`. */
  readonly name: string;
  /** In the order of the .proto file. */
  readonly fields: readonly FieldDescriptor[];
  /**
   * A message with defaults for missing fields. All messages of a type have one hidden class, including decoded ones.
   */
  create(fields?: Partial<T>): T;
  /** Encoded length in bytes. */
  size(message: T): number;
  /**
   * Writes `message` so that it ends just before `end`, and returns its start, which is `end - size(message)`.
   * Nested messages are written like this; callers that know the size already save the computation in `write`.
   */
  writeBefore(message: T, into: Buffer, end: number): number;
  /** Reads up to `reader.end`. Byte fields are views of the reader's buffer. @throws {ProtobufError} */
  read(reader: Reader): T;
}

export interface Codec<T> extends CodecParts<T> {
  /** Writes `message` from `at` on and returns the end. `into` must have room for `size(message)` bytes. */
  write(message: T, into: Buffer, at: number): number;
  /** Encodes into a new buffer, which may come from Node's shared pool. */
  encode(message: T): Buffer;
  /**
   * Reads `bytes[start..end)`. Byte fields and `unknown` are zero-copy views of `bytes`: copy them to keep them after
   * `bytes` is reused. If a singular field occurs twice, the last one wins.
   * @throws {ProtobufError} If the bytes are not such a message.
   */
  decode(bytes: Buffer, start?: number, end?: number): T;
  /** `decode` for what a client has sent: it also rejects strings that are not UTF-8. */
  decodeRequest(bytes: Buffer, start: number, end: number): T;
}

/** A codec of any message type; its messages may only be passed back to it. */
export type AnyCodec = Codec<AnyMessage>;

interface FieldBase {
  /** The name in the .proto file: `range_end`. JSON uses it. */
  readonly protoName: string;
  /** The name in the TypeScript interface: `rangeEnd`. */
  readonly name: string;
  readonly number: number;
  readonly repeated: boolean;
  /**
   * Decides when a singular field is written. An "implicit" field is omitted if it is zero or empty, an "explicit"
   * field if it is undefined, and an "always" field never. Message fields are not "implicit".
   */
  readonly presence: "implicit" | "explicit" | "always";
  /** The oneof it belongs to. */
  readonly oneof?: string;
}

interface ScalarField extends FieldBase {
  readonly type: "bytes" | "string" | "bool" | "uint32";
}

interface WideField extends FieldBase {
  readonly type: "int64" | "uint64";
  /** The field's JavaScript type. For "number", values beyond 2^53 - 1 are rejected. */
  readonly held: "number" | "bigint";
}

interface EnumField extends FieldBase {
  readonly type: "enum";
  /** Names and numbers; numbers without a name may occur and are kept. */
  readonly values: Readonly<Record<string, number>>;
}

export interface MessageField extends FieldBase {
  readonly type: "message";
  /** This is a function because a message type may contain itself. */
  readonly codec: () => AnyCodec;
  /** The entries of a map: messages with `key` and `value`. */
  readonly mapEntries?: true;
}

export type FieldDescriptor = ScalarField | WideField | EnumField | MessageField;

/** The value of this field in `message`, which must have the field's message type. */
export function fieldValue(message: AnyMessage, field: FieldDescriptor): unknown {
  return Reflect.get(message, field.name);
}

/** One method of a gRPC service. */
export interface MethodDescriptor<Request = AnyMessage, Response = AnyMessage> {
  /** Full name, `etcdserverpb.KV`. */
  readonly service: string;
  /** The method's name, such as `Put`. */
  readonly name: string;
  /** The HTTP/2 `:path`, `/etcdserverpb.KV/Put`. */
  readonly path: string;
  readonly request: Codec<Request>;
  readonly response: Codec<Response>;
  readonly requestStream: boolean;
  readonly responseStream: boolean;
}

export function defineCodec<T>(parts: CodecParts<T>): Codec<T> {
  const { name, fields, create, size, writeBefore, read } = parts;
  return {
    name,
    fields,
    create,
    size,
    writeBefore,
    read,
    write(message, into, at) {
      const end = at + size(message);
      assert(at >= 0 && end <= into.length, "a message fits its buffer");
      assert(writeBefore(message, into, end) === at, "a message has its precomputed size");
      return end;
    },
    encode(message) {
      const into = Buffer.allocUnsafe(size(message));
      assert(writeBefore(message, into, into.length) === 0, "a message has its precomputed size");
      return into;
    },
    decode(bytes, start = 0, end = bytes.length) {
      return read(new Reader(bytes, start, end));
    },
    decodeRequest(bytes, start, end) {
      return new Reader(bytes, start, end).message(parts, "request");
    },
  };
}
