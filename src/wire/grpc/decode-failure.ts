import { errorMessage, InvariantError } from "../../platform/base/index.ts";
import { formatGoError, ProtobufError } from "../protobuf/index.ts";
import { StatusCode, StatusError } from "./status.ts";

/**
 * The status of a call whose message cannot be decoded, with grpc-go's message; `what` is the beginning of the text. A
 * failed assertion is a bug in the decoder, and is returned as it is.
 */
export function decodeFailure(what: string, error: unknown): StatusError | InvariantError {
  if (error instanceof InvariantError) return error;
  const words = errorMessage(error);
  const text = error instanceof ProtobufError ? formatGoError(error) : words;
  return new StatusError(StatusCode.internal, `grpc: ${what} ${text}`);
}
