import type { Readable } from "node:stream";
import { type Clock, Slicer } from "../../../platform/base/index.ts";
import { StatusCode, StatusError } from "../../grpc/index.ts";
import { ValueScanner } from "../../json/index.ts";
import type { BodyMemory } from "../body-memory.ts";
import { sliceMs } from "../limits.ts";

/** Bytes scanned per event loop tick. */
const sliceBytes = 64 * 1024;

interface ValueOptions {
  readonly valueBytesMax: number;
  readonly clock: Clock;
  readonly memory: Pick<BodyMemory, "cover" | "complete">;
}

/**
 * Yields the JSON values of a request's body as they arrive. Reads no further than needed.
 * @throws {JsonError | EtcdError}
 * @throws {StatusError} if a value is larger than `valueBytesMax`
 */
export async function* jsonValues(
  body: Readable,
  { valueBytesMax, clock, memory }: ValueOptions,
): AsyncGenerator<Buffer, undefined> {
  const scanner = new ValueScanner();
  const slicer = new Slicer(clock, sliceMs);
  let parts: Buffer[] = [];
  let partBytes = 0;
  for await (const chunk of body.iterator({ destroyOnReturn: false }) as AsyncIterable<Buffer>) {
    for (let at = 0; at < chunk.length;) {
      const slice = chunk.subarray(at, at + sliceBytes);
      const end = scanner.scan(slice, 0);
      if (scanner.isBlank && end < 0) {
        // A client may send white space without end.
        if (slice.length > 1024) await slicer.pause();
        at += slice.length;
        continue;
      }
      const part = end < 0 ? slice : slice.subarray(0, end);
      parts.push(part);
      partBytes += part.length;
      at += part.length;
      if (partBytes > valueBytesMax) throw tooLarge(valueBytesMax);
      await memory.cover(partBytes);
      if (end >= 0) {
        memory.complete();
        yield trimLeadingWhitespace(parts);
        parts = [];
        partBytes = 0;
      }
      const hasMore = at < chunk.length || partBytes > 0;
      if (partBytes >= sliceBytes || (hasMore && slicer.isDue)) await slicer.pause();
    }
  }
  memory.complete();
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
