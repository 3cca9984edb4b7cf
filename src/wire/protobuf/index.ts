export type { AnyCodec, AnyMessage, Codec, FieldDescriptor, MethodDescriptor } from "./codec.ts";
export { fieldValue } from "./codec.ts";
export { emptyBytes, emptyList } from "./empty.ts";
export { enumName } from "./enum-name.ts";
export * from "./generated/index.ts";
export { formatGoError } from "./go-errors.ts";
export { nestingDepthMax } from "./limits.ts";
export { decodeEntry, type EntryContent, encodeEntry } from "./log-entry.ts";
export { decodeInParts, encodeInParts } from "./message-parts.ts";
export { ProtobufError, type ProtobufErrorReason } from "./protobuf-error.ts";
export { Reader } from "./reader.ts";
export {
  sizeDelimited,
  sizeVarint,
  sizeVarint64,
  writeVarint,
  writeVarint64Before,
  writeVarintBefore,
} from "./varint.ts";
