import type { Reservation } from "../../platform/base/index.ts";
import type { HttpRequest } from "./http-handler.ts";
import { readChunk } from "./read-chunk.ts";

/** A body is in memory three times: as its chunks, as their concatenation, and in decoded form. */
const bodyCopies = 3;

/** Reserves the memory for a request's body, or for one message of it, as it arrives. */
export class BodyMemory {
  readonly #memory: Reservation;
  /** The Content-Length. All of it is reserved with the first bytes, so half-read bodies cannot block each other. */
  #declaredBytes: number;
  #reservedBytes = 0;

  constructor({ memory, headers }: Pick<HttpRequest, "memory" | "headers">, bytesMax: number) {
    this.#memory = memory;
    this.#declaredBytes = Math.min(Number(headers.get("content-length")) || 0, bytesMax);
  }

  /**
   * Call this with the size read so far, before reading on.
   * @returns undefined if the memory is reserved already
   * @throws {EtcdError} see `Reservation.grow`
   */
  cover(bytes: number): Promise<void> | undefined {
    const lackingBytes = bodyCopies * Math.max(bytes, this.#declaredBytes) - this.#reservedBytes;
    if (lackingBytes <= 0 || this.#memory.tryGrow(lackingBytes)) {
      this.#onReserved(Math.max(0, lackingBytes));
      return undefined;
    }
    this.#memory.awaitClient(false);
    return this.#memory.grow(lackingBytes).then(() => this.#onReserved(lackingBytes));
  }

  /** Called when the body or message has arrived completely. */
  complete(): void {
    this.#memory.awaitClient(false);
  }

  /** Releases the memory of a message that is no longer held. */
  release(): void {
    this.#memory.shrink(this.#reservedBytes);
    this.#reservedBytes = this.#declaredBytes = 0;
  }

  #onReserved(bytes: number): void {
    this.#reservedBytes += bytes;
    this.#memory.awaitClient(true);
  }
}

/**
 * Reads the whole body, which stays reserved until the response is sent.
 * @returns undefined if the body exceeds `bytesMax`
 * @throws {EtcdError} see `Reservation.grow`
 */
export async function readBody(
  request: Pick<HttpRequest, "body" | "memory" | "headers">,
  bytesMax: number,
): Promise<Buffer | undefined> {
  const memory = new BodyMemory(request, bytesMax);
  const chunks: Buffer[] = [];
  let bytes = 0;
  for (let chunk = await readChunk(request.body); chunk !== undefined; chunk = await readChunk(request.body)) {
    bytes += chunk.length;
    if (bytes > bytesMax) return undefined;
    await memory.cover(bytes);
    chunks.push(chunk);
  }
  memory.complete();
  return chunks.length === 1 ? chunks[0]! : Buffer.concat(chunks);
}
