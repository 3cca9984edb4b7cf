import type { ProtobufError } from "./protobuf-error.ts";

const endOfGroup = 4;

/**
 * The message of upstream etcd's decoder for the same bytes, for clients that see it as part of a status. Two errors
 * exist only here: upstream etcd follows nesting to any depth, and uses the low half of tags over 32 bits.
 */
export function formatGoError({ fault, where, wireType, message }: ProtobufError): string {
  const lastDot = where.lastIndexOf(".");
  const name = where.slice(lastDot + 1);
  switch (fault) {
    case "truncated":
      return "unexpected EOF";
    case "negative length":
      return "proto: negative length found during unmarshaling";
    case "varint over 10 bytes":
      return "proto: integer overflow";
    case "invalid UTF-8":
      return "string field contains invalid UTF-8";
    case "field number 0":
      return `proto: ${name}: illegal tag 0 (wire type ${wireType})`;
    case "wire type of another field type":
      return `proto: wrong wireType = ${wireType} for field ${goFieldName(name)}`;
    case "group or unknown wire type":
      return wireType === endOfGroup
        ? `proto: ${name}: wiretype end group for non-group`
        : `proto: illegal wireType ${wireType}`;
    default:
      return message;
  }
}

/** `range_end` is RangeEnd in Go. */
function goFieldName(protoName: string): string {
  return protoName.replace(/(?:^|_)([a-z])/g, (_, letter: string) => letter.toUpperCase());
}
