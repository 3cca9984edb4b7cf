import { assert } from "../../platform/base/index.ts";
import type { PullSource } from "../../wire/http2/index.ts";

interface Slices {
  /** Bytes of all slices together. */
  readonly length: number;
  /**
   * Returns the next slice, or a promise if it is not ready. The producer must not keep a slice, because its memory is
   * freed once it is sent.
   */
  next(): Buffer | Promise<Buffer>;
  /** Called once, when everything was read or is no longer wanted. */
  onClose(): void;
}

/** A message that is produced one slice at a time, when the client has taken the previous one. */
export class SliceSource implements PullSource {
  readonly length: number;
  readonly #slices: Slices;
  #slice: Buffer = Buffer.alloc(0);
  #rest = this.#slice;
  #state: "ready" | "waiting" | { readonly error: unknown } = "ready";
  #wake: () => void = () => undefined;

  constructor(slices: Slices) {
    this.length = slices.length;
    this.#slices = slices;
  }

  get spent(): Buffer | undefined {
    return this.#rest.length === 0 ? this.#slice : undefined;
  }

  onReady(wake: () => void): void {
    this.#wake = wake;
  }

  pull(maxBytes: number): Buffer | undefined {
    if (typeof this.#state === "object") throw this.#state.error;
    while (this.#rest.length === 0) {
      if (this.#state === "waiting") return undefined;
      const next = this.#slices.next();
      if (next instanceof Promise) void this.#await(next);
      else this.#rest = this.#slice = next;
    }
    const part = this.#rest.subarray(0, maxBytes);
    this.#rest = this.#rest.subarray(part.length);
    return part;
  }

  async #await(next: Promise<Buffer>): Promise<void> {
    this.#state = "waiting";
    try {
      this.#rest = this.#slice = await next;
      this.#state = "ready";
    } catch (error) {
      this.#state = { error };
    }
    this.#wake();
  }

  close(): void {
    this.#slices.onClose();
  }
}

/** Reads the next item and encodes it as a slice. The reader must not be at its end. */
export function nextSlice<Item>(
  reader: { next(): Item | undefined | Promise<Item | undefined> },
  encode: (item: Item) => Buffer,
): Buffer | Promise<Buffer> {
  const toSlice = (item: Item | undefined): Buffer => {
    assert(item !== undefined, "a message has its announced length");
    return encode(item);
  };
  const next = reader.next();
  return next instanceof Promise ? next.then(toSlice) : toSlice(next);
}
