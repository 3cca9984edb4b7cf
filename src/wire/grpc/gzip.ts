// Compressed messages, received from and sent to clients.

import { constants, gunzipSync, gzipSync } from "node:zlib";
import { errorMessage } from "../../platform/base/index.ts";
import type { HeaderPair } from "../http2/index.ts";
import { prefixBytes, writePrefix } from "./message-prefix.ts";
import { StatusCode, StatusError } from "./status.ts";

/** Header that allows a response to have compressed messages. */
export const gzipHeader: HeaderPair = ["grpc-encoding", "gzip"];

/**
 * Larger responses are sent uncompressed, as the protocol allows for each message: compressing them would block the
 * event loop.
 */
export const gzipBytesMax = 256 * 1024;

const compressedFlag = 1;

/** @throws {StatusError} with grpc-go's message, if the data is invalid or too large when decompressed */
export function decompressMessage(bytes: Buffer, maxBytes: number): Buffer {
  try {
    return gunzipSync(bytes, { maxOutputLength: maxBytes });
  } catch (cause) {
    const isTooLarge = cause instanceof Error && "code" in cause && cause.code === "ERR_BUFFER_TOO_LARGE";
    throw isTooLarge
      ? new StatusError(
          StatusCode.resourceExhausted,
          `grpc: message after decompression larger than max (${maxBytes + 1} vs. ${maxBytes})`,
        )
      : new StatusError(StatusCode.internal, `grpc: failed to decompress the received message: ${errorMessage(cause)}`);
  }
}

/** The compressed message with its prefix. */
export function compressMessage(message: Buffer): Buffer[] {
  const bytes = gzipSync(message, { level: constants.Z_BEST_SPEED });
  const prefix = Buffer.allocUnsafe(prefixBytes);
  writePrefix(prefix, 0, bytes.length);
  prefix[0] = compressedFlag;
  return [prefix, bytes];
}
