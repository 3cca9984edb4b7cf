import { assert } from "../platform/base/index.ts";

export interface InflightsLimits {
  readonly inflightMessagesMax: number;
  /** A soft limit: the message that fills the window may exceed it. */
  readonly inflightBytesMax: number;
}

/** Each append occupies two elements of the ring buffer: its last index and its size in bytes. */
const slotNumbers = 2;

/**
 * Limits the appends that were sent to one follower and are not acknowledged yet. Their last indexes and sizes are
 * kept, oldest first, in a ring buffer that grows on demand up to `inflightMessagesMax`.
 */
export class Inflights {
  readonly #limits: InflightsLimits;
  #ring: number[] = [];
  /** Slot of the oldest append. */
  #start = 0;
  #count = 0;
  #bytes = 0;

  constructor(limits: InflightsLimits) {
    assert(limits.inflightMessagesMax >= 1, "an inflight window holds at least one message");
    assert(limits.inflightBytesMax >= 1, "an inflight window holds at least a byte");
    this.#limits = limits;
  }

  get count(): number {
    return this.#count;
  }

  get full(): boolean {
    const { inflightMessagesMax, inflightBytesMax } = this.#limits;
    return this.#count === inflightMessagesMax || this.#bytes >= inflightBytesMax;
  }

  /** `lastIndex` must not be lower than that of the append before; `bytes` is the size of the entries. */
  add(lastIndex: number, bytes: number): void {
    assert(!this.full, "nothing is sent past a full inflight window");
    if (this.#count === this.#slots) this.#grow();
    const at = ((this.#start + this.#count) % this.#slots) * slotNumbers;
    this.#ring[at] = lastIndex;
    this.#ring[at + 1] = bytes;
    this.#count++;
    this.#bytes += bytes;
  }

  /** Frees every message whose entries are all at or below `index`. */
  freeUpTo(index: number): void {
    while (this.#count > 0 && this.#ring[this.#start * slotNumbers]! <= index) this.#freeFirst();
  }

  #freeFirst(): void {
    this.#bytes -= this.#ring[this.#start * slotNumbers + 1]!;
    this.#start = (this.#start + 1) % this.#slots;
    this.#count--;
  }

  get #slots(): number {
    return this.#ring.length / slotNumbers;
  }

  #grow(): void {
    const slots = Math.min(this.#limits.inflightMessagesMax, Math.max(8, this.#slots * 2));
    const used = this.#start * slotNumbers;
    const larger = [...this.#ring.slice(used), ...this.#ring.slice(0, used)];
    while (larger.length < slots * slotNumbers) larger.push(0);
    this.#ring = larger;
    this.#start = 0;
  }
}
