// A queue of records in shared memory, for one writing and one reading thread.
//
//   0     int32 bytes written so far
//   64    int32 bytes read so far
//   128   records: int32 id, int32 (payload length << 8 | kind), payload, padding to a multiple of 8 bytes
//
// Each counter has its own cache line, is changed by one side only, and wraps around at 2^32. A record is never split:
// if it does not fit before the end, a record of kind 255 fills the rest.
import { assert } from "../base/index.ts";

const writtenWord = 0;
const readWord = 16;
const countersBytes = 128;
const headerBytes = 8;
const fillerKind = 255;

const nothing: Buffer = Buffer.alloc(0);

/** @param kind - 0 to 254 */
export type OnRecord = (kind: number, id: number, payload: Buffer) => void;

/**
 * @param bytes - a power of two.
 * @param start - the initial value of the counters, a multiple of 8
 */
export function createRingMemory(bytes: number, start = 0): SharedArrayBuffer {
  assert(bytes >= 4 * headerBytes && (bytes & (bytes - 1)) === 0, "the size of a ring is a power of two");
  const memory = new SharedArrayBuffer(countersBytes + bytes);
  const counters = new Int32Array(memory);
  counters[writtenWord] = start;
  counters[readWord] = start;
  return memory;
}

function paddedBytes(payloadBytes: number): number {
  return headerBytes + ((payloadBytes + 7) & ~7);
}

/** One thread's view of a ring buffer. Each instance is used either only for writing or only for reading. */
export class Ring {
  /** The largest payload that fits into an empty ring, wherever the write position is. */
  readonly payloadBytesMax: number;
  readonly #counters: Int32Array;
  readonly #words: Int32Array;
  readonly #bytes: Buffer;
  readonly #size: number;

  constructor(memory: SharedArrayBuffer) {
    this.#counters = new Int32Array(memory, 0, countersBytes / 4);
    this.#words = new Int32Array(memory, countersBytes);
    this.#bytes = Buffer.from(memory, countersBytes);
    this.#size = this.#bytes.length;
    this.payloadBytesMax = this.#size / 2 - headerBytes;
  }

  /** @returns false if there is no room */
  write(kind: number, id: number, payload: Buffer): boolean {
    assert(payload.length <= this.payloadBytesMax, "a record fits into the ring");
    const written = Atomics.load(this.#counters, writtenWord);
    const used = (written - Atomics.load(this.#counters, readWord)) | 0;
    const needed = paddedBytes(payload.length);
    let at = written & (this.#size - 1);
    const skipped = at + needed > this.#size ? this.#size - at : 0;
    if (used + skipped + needed > this.#size) return false;
    if (skipped > 0) {
      this.#words[(at >> 2) + 1] = ((skipped - headerBytes) << 8) | fillerKind;
      at = 0;
    }
    this.#words[at >> 2] = id;
    this.#words[(at >> 2) + 1] = (payload.length << 8) | kind;
    if (payload.length > 0) payload.copy(this.#bytes, at + headerBytes);
    Atomics.store(this.#counters, writtenWord, (written + skipped + needed) | 0);
    return true;
  }

  /**
   * Passes the next record to `onRecord`, with a copy of its payload.
   * @returns its size, or 0 if there is none
   */
  read(onRecord: OnRecord): number {
    const read = Atomics.load(this.#counters, readWord);
    if (read === Atomics.load(this.#counters, writtenWord)) return 0;
    const at = read & (this.#size - 1);
    const id = this.#words[at >> 2]!;
    const header = this.#words[(at >> 2) + 1]!;
    const kind = header & 0xff;
    const length = header >>> 8;
    let payload = nothing;
    if (length > 0 && kind !== fillerKind) {
      payload = Buffer.allocUnsafe(length);
      this.#bytes.copy(payload, 0, at + headerBytes, at + headerBytes + length);
    }
    Atomics.store(this.#counters, readWord, (read + paddedBytes(length)) | 0);
    if (kind !== fillerKind) onRecord(kind, id, payload);
    return paddedBytes(length);
  }
}
