import type { Readable } from "node:stream";
import type { Clock } from "../../../platform/base/index.ts";
import { StatusCode, StatusError } from "../../grpc/index.ts";
import { ValueScanner } from "../../json/index.ts";

/** Bytes scanned per event loop tick. */
const sliceBytes = 64 * 1024;

interface ValueOptions {
  readonly valueBytesMax: number;
  readonly clock: Clock;
  /** Called with the size of the current value as it grows. May throw. */
  hold(bytes: number): void;
}

/**
 * Yields the JSON values of a request's body as they arrive. Reads no further than needed.
 * @throws {JsonError}
 * @throws {StatusError} if a value is larger than `valueBytesMax`
 */
export async function* jsonValues(
  body: Readable,
  { valueBytesMax, clock, hold }: ValueOptions,
): AsyncGenerator<Buffer, undefined> {
  const scanner = new ValueScanner();
  let parts: Buffer[] = [];
  let partBytes = 0;
  for await (const chunk of body.iterator({ destroyOnReturn: false }) as AsyncIterable<Buffer>) {
    for (let at = 0; at < chunk.length; ) {
      const slice = chunk.subarray(at, at + sliceBytes);
      const end = scanner.scan(slice, 0);
      if (scanner.isBlank && end < 0) break;
      const part = end < 0 ? slice : slice.subarray(0, end);
      parts.push(part);
      partBytes += part.length;
      at += part.length;
      if (partBytes > valueBytesMax) throw tooLarge(valueBytesMax);
      hold(partBytes);
      if (end >= 0) {
        yield trimLeadingWhitespace(parts);
        parts = [];
        partBytes = 0;
      } else if (partBytes >= sliceBytes) await clock.yield();
    }
  }
  if (scanner.finish()) yield trimLeadingWhitespace(parts);
  return undefined;
}

/** Positions in error messages count from the start of the value. */
function trimLeadingWhitespace(parts: readonly Buffer[]): Buffer {
  const value = parts.length === 1 ? parts[0]! : Buffer.concat(parts);
  let start = 0;
  while (value[start]! <= 0x20) start++;
  return value.subarray(start);
}

function tooLarge(valueBytesMax: number): StatusError {
  const text = `etcdserver: request is too large: its JSON has more than ${valueBytesMax} bytes`;
  return new StatusError(StatusCode.resourceExhausted, text);
}
