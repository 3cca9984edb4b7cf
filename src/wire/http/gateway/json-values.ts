import type { Readable } from "node:stream";
import { type Clock, Slicer } from "../../../platform/base/index.ts";
import { StatusCode, StatusError } from "../../grpc/index.ts";
import { ValueScanner } from "../../json/index.ts";
import type { BodyMemory } from "../body-memory.ts";
import { sliceMs } from "../limits.ts";
import { readChunk } from "../read-chunk.ts";

/** Bytes scanned per event loop tick. */
const sliceBytes = 64 * 1024;

interface ValueOptions {
  readonly valueBytesMax: number;
  readonly clock: Clock;
  readonly memory: Pick<BodyMemory, "cover" | "complete">;
}

const noBytes = Buffer.alloc(0);

/** Splits a request's body into JSON values as they arrive. It reads no further than needed. */
export class JsonValues {
  readonly #body: Readable;
  readonly #options: ValueOptions;
  readonly #scanner = new ValueScanner();
  readonly #slicer: Slicer;
  /** What has been read from the body, but not scanned. */
  #rest: Buffer = noBytes;
  #hasEnded = false;

  constructor(body: Readable, options: ValueOptions) {
    this.#body = body;
    this.#options = options;
    this.#slicer = new Slicer(options.clock, sliceMs);
  }

  /**
   * @returns undefined after the last value
   * @throws {JsonError | EtcdError}
   * @throws {StatusError} if a value is larger than `valueBytesMax`
   */
  async next(): Promise<Buffer | undefined> {
    if (this.#hasEnded) return undefined;
    const { valueBytesMax, memory } = this.#options;
    const scanner = this.#scanner;
    const parts: Buffer[] = [];
    let partBytes = 0;
    if (this.#rest.length > 0 && this.#slicer.isDue) await this.#slicer.pause();
    for (;;) {
      const chunk = this.#rest.length > 0 ? this.#rest : await readChunk(this.#body);
      if (chunk === undefined) break;
      const slice = chunk.length > sliceBytes ? chunk.subarray(0, sliceBytes) : chunk;
      const end = scanner.scan(slice, 0);
      const part = end < 0 || end === slice.length ? slice : slice.subarray(0, end);
      this.#rest = part === chunk ? noBytes : chunk.subarray(part.length);
      if (scanner.isBlank && end < 0) {
        // A client may send white space without end.
        if (slice.length > 1024) await this.#slicer.pause();
        continue;
      }
      parts.push(part);
      partBytes += part.length;
      if (partBytes > valueBytesMax) throw tooLarge(valueBytesMax);
      const covering = memory.cover(partBytes);
      if (covering !== undefined) await covering;
      if (end >= 0) {
        memory.complete();
        return trimLeadingWhitespace(parts);
      }
      if (partBytes >= sliceBytes || this.#slicer.isDue) await this.#slicer.pause();
    }
    this.#hasEnded = true;
    memory.complete();
    return scanner.finish() ? trimLeadingWhitespace(parts) : undefined;
  }
}

/** Positions in error messages count from the start of the value. */
function trimLeadingWhitespace(parts: readonly Buffer[]): Buffer {
  const value = parts.length === 1 ? parts[0]! : Buffer.concat(parts);
  let start = 0;
  while (value[start]! <= 0x20) start++;
  return start === 0 ? value : value.subarray(start);
}

function tooLarge(valueBytesMax: number): StatusError {
  const text = `etcdserver: request is too large: its JSON has more than ${valueBytesMax} bytes`;
  return new StatusError(StatusCode.resourceExhausted, text);
}
