// V8 lets 64 MB and more of unused buffers pile up before it collects them, whatever the memory limit. With little
// memory, the process requests collections itself.
import { getHeapStatistics, setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { adaptHeapHeadroom } from "./heap-headroom.ts";
import { memoryLimitBytes } from "./memory.ts";

interface Heap {
  /** Objects and buffers, including those that are no longer used. */
  usedBytes(): number;
  /** A minor collection frees what was unused soon after its allocation, in 1 ms. A major one frees all, in 15 ms. */
  collect(type: "minor" | "major"): void;
  /** Returns free pages to the kernel. */
  trim(): void;
}

/** From this memory limit on, V8's own schedule is good enough, and has shorter pauses. */
const ampleMemoryBytes = 1024 * 1024 * 1024;
/** Growth that starts a collection, as shares of the memory limit. */
const minorShare = 1 / 32;
const majorShare = 1 / 16;
const pollMs = { min: 1, max: 20 };

export class GarbageLimiter {
  readonly #heap: Heap;
  readonly #minorBytes: number;
  readonly #majorBytes: number;
  /** The least use since the last collection, and since the last major one. V8's own collections lower them too. */
  #minorBase: number;
  #majorBase: number;
  #lastBytes: number;
  /** The most use since the last trim. */
  #peakBytes = 0;
  #delayMs = pollMs.min;

  constructor(heap: Heap, limitBytes: number) {
    this.#heap = heap;
    this.#minorBytes = limitBytes * minorShare;
    this.#majorBytes = limitBytes * majorShare;
    this.#minorBase = this.#majorBase = this.#lastBytes = heap.usedBytes();
  }

  /** Collects if it is due. Returns the milliseconds until the next call: fewer while memory is allocated fast. */
  poll(): number {
    const heap = this.#heap;
    let used = heap.usedBytes();
    this.#peakBytes = Math.max(this.#peakBytes, used);
    const isFast = used - this.#lastBytes > this.#minorBytes / 4;
    this.#delayMs = isFast ? pollMs.min : Math.min(pollMs.max, 2 * this.#delayMs);
    if (used - this.#minorBase > this.#minorBytes) {
      heap.collect("minor");
      used = this.#minorBase = heap.usedBytes();
      if (used - this.#majorBase > this.#majorBytes) used = this.collectAll();
    }
    // V8's own collections free memory too, after which nothing may grow for a long time.
    if (this.#peakBytes - used > this.#majorBytes) {
      heap.trim();
      this.#peakBytes = used;
    }
    this.#minorBase = Math.min(this.#minorBase, used);
    this.#majorBase = Math.min(this.#majorBase, used);
    this.#lastBytes = used;
    return this.#delayMs;
  }

  /** @returns the bytes that are still used */
  collectAll(): number {
    this.#heap.collect("major");
    this.#heap.trim();
    this.#majorBase = this.#peakBytes = this.#heap.usedBytes();
    return this.#majorBase;
  }
}

let running: GarbageLimiter | undefined;

/**
 * Frees what has become unused although nothing has grown since, such as the buffers of clients that have left. With
 * ample memory it does nothing, as the heap may then be too large to collect at once.
 */
export function collectGarbage(): void {
  running?.collectAll();
}

/** For a server, before it loads its data. With enough memory, it allows more garbage instead of less. */
export function limitGarbage(): void {
  const limitBytes = memoryLimitBytes();
  if (limitBytes >= ampleMemoryBytes) {
    adaptHeapHeadroom();
    return;
  }
  const limiter = new GarbageLimiter(v8Heap(), limitBytes);
  running = limiter;
  const poll = (): void => void setTimeout(poll, limiter.poll()).unref();
  poll();
}

export function v8Heap(): Heap {
  const gc = exposeCollector();
  const trim = mallocTrim();
  return {
    usedBytes() {
      const { used_heap_size: objects, external_memory: buffers } = getHeapStatistics();
      return objects + buffers;
    },
    collect: (type) => gc?.({ type }),
    trim: () => trim?.(),
  };
}

/** Returns free pages to the kernel: glibc keeps those between used ones. Undefined without glibc or node:ffi. */
function mallocTrim(): (() => void) | undefined {
  try {
    const libc = process.getBuiltinModule("node:ffi").dlopen(null, {
      malloc_trim: { arguments: ["u64"], return: "i32" },
    });
    return () => void libc.functions.malloc_trim(0n);
  } catch {
    return undefined;
  }
}

/** Returns V8's `gc` function, or undefined if V8 ignores the flag. */
function exposeCollector(): NodeJS.GCFunction | undefined {
  // The flag affects only new contexts. It is reset because V8 rejects bytecode that was cached under other flags.
  setFlagsFromString("--expose-gc");
  const gc = runInNewContext("globalThis.gc");
  setFlagsFromString("--no-expose-gc");
  return gc;
}
