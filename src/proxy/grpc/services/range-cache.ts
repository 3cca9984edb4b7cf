import { type Clock, copyUnpooled, type MonotonicMs } from "../../../platform/base/index.ts";
import { proxyLimits } from "../limits.ts";

interface Entry {
  readonly response: Buffer;
  readonly atMs: MonotonicMs;
}

/**
 * The responses to serializable reads at one revision, by their encoded requests. Entries expire after a few seconds,
 * because the proxy does not see every new revision.
 */
export class RangeCache {
  readonly revision: number;
  readonly #clock: Clock;
  /** The entries are in insertion order, so the oldest is evicted first. */
  readonly #entries = new Map<string, Entry>();
  #bytes = 0;

  constructor(clock: Clock, revision: number) {
    this.#clock = clock;
    this.revision = revision;
  }

  get size(): number {
    return this.#entries.size;
  }

  get(id: string): Buffer | undefined {
    const entry = this.#entries.get(id);
    if (entry === undefined) return undefined;
    if (this.#clock.monotonicMs() - entry.atMs <= proxyLimits.cachedAgeMaxMs) return entry.response;
    this.#drop(id);
    return undefined;
  }

  add(id: string, response: Buffer): void {
    const { cachedBytesMax, cachedRangesMax, cachedResponseBytesMax } = proxyLimits;
    if (response.length > cachedResponseBytesMax) return;
    this.#drop(id);
    // The response is copied, because it may be a view that keeps a much larger buffer alive.
    this.#entries.set(id, { response: copyUnpooled(response), atMs: this.#clock.monotonicMs() });
    this.#bytes += id.length + response.length;
    for (const oldest of this.#entries.keys()) {
      if (this.#entries.size <= cachedRangesMax && this.#bytes <= cachedBytesMax) return;
      this.#drop(oldest);
    }
  }

  #drop(id: string): void {
    const entry = this.#entries.get(id);
    if (entry === undefined) return;
    this.#entries.delete(id);
    this.#bytes -= id.length + entry.response.length;
  }
}
