import type { Member } from "../../core/index.ts";
import type { PrefixLimits } from "./limits-table.ts";
import { checkLimit } from "./user-load.ts";

type PrefixSize = ReturnType<Member["kv"]["sizeBelow"]>;

/** What one admitted put adds to the prefix. */
interface Growth {
  readonly key: string;
  readonly keys: number;
  readonly bytes: number;
}

interface Reservation {
  readonly name: string;
  readonly limits: PrefixLimits;
  /** Size of key and value, by key. */
  readonly puts: ReadonlyMap<string, number>;
}

/**
 * Enforces the limits of a prefix. Puts that are admitted but not yet applied count towards its size, so that
 * concurrent requests cannot exceed a limit together.
 */
export class PrefixQuota {
  readonly #shownPrefix: string;
  readonly #size: PrefixSize;
  readonly #pending = new Map<string, PendingPuts>();
  #pendingKeys = 0;
  #pendingBytes = 0;

  constructor(prefix: string, size: PrefixSize) {
    this.#shownPrefix = JSON.stringify(Buffer.from(prefix, "latin1").toString());
    this.#size = size;
  }

  /**
   * Reserves room for what the puts add. A put that shrinks a value frees nothing, because it may be in a branch that
   * does not run.
   * @returns a function to call once, when the puts are applied or have failed
   * @throws {StatusError}
   */
  async reserve({ name, limits, puts }: Reservation): Promise<() => void> {
    if (limits.bytes !== undefined) await this.#size.counted();
    const growth: Growth[] = [];
    for (const [key, bytes] of puts) {
      const stored = await this.#size.sizeOf([key]);
      const added = { key, keys: 1 - stored.keys, bytes: Math.max(0, bytes - stored.bytes) };
      if (added.keys > 0 || added.bytes > 0) growth.push(added);
    }
    // There must be no await from here on, so that the check and the reservation are atomic.
    let [keys, bytes] = [0, 0];
    for (const put of growth) {
      const pending = this.#pending.get(put.key);
      keys += Math.max(0, put.keys - (pending?.keys ?? 0));
      bytes += Math.max(0, put.bytes - (pending?.bytes ?? 0));
    }
    if (growth.some((put) => put.keys > 0) && limits.keys !== undefined) {
      const wanted = this.#size.keys + this.#pendingKeys + keys;
      checkLimit({ name }, { limit: `keys below ${this.#shownPrefix}`, max: limits.keys, wanted });
    }
    if (growth.length > 0) {
      const wanted = (this.#size.bytes ?? 0) + this.#pendingBytes + bytes;
      checkLimit({ name }, { limit: `bytes below ${this.#shownPrefix}`, max: limits.bytes, wanted });
    }
    for (const put of growth) this.#change(put.key, (pending) => pending.add(put));
    return () => {
      for (const put of growth) this.#change(put.key, (pending) => pending.delete(put));
    };
  }

  stop(): void {
    this.#size.stop();
  }

  /** Applies `change` to the pending puts of a key, and updates the totals. */
  #change(key: string, change: (puts: PendingPuts) => void): void {
    const puts = this.#pending.get(key) ?? new PendingPuts();
    const { keys, bytes } = puts;
    change(puts);
    this.#pendingKeys += puts.keys - keys;
    this.#pendingBytes += puts.bytes - bytes;
    if (puts.count === 0) this.#pending.delete(key);
    else this.#pending.set(key, puts);
  }
}

/** The pending puts of one key. They overwrite each other, so together they add only as much as the largest. */
class PendingPuts {
  count = 0;
  #creating = 0;
  #bytesSum = 0;
  #bytesMax = 0;

  get keys(): number {
    return Math.min(1, this.#creating);
  }

  /** This is an upper bound, because the largest put may have finished already. */
  get bytes(): number {
    return Math.min(this.#bytesMax, this.#bytesSum);
  }

  add({ keys, bytes }: Growth): void {
    this.count++;
    this.#creating += keys;
    this.#bytesSum += bytes;
    this.#bytesMax = Math.max(this.#bytesMax, bytes);
  }

  delete({ keys, bytes }: Growth): void {
    this.count--;
    this.#creating -= keys;
    this.#bytesSum -= bytes;
  }
}
