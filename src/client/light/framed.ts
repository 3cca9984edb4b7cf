import { assert } from "../../platform/base/index.ts";

/** gRPC's message prefix: one byte for compression, four for the length. */
export const prefixBytes = 5;

/** A message with its prefix. */
export function framed(message: Buffer): Buffer {
  assert(message.length < 2 ** 32, "a message's length has 32 bits");
  const body = Buffer.allocUnsafe(prefixBytes + message.length);
  body[0] = 0;
  body.writeUInt32BE(message.length, 1);
  message.copy(body, prefixBytes);
  return body;
}
