// V8 lets 64 MB and more of unused buffers pile up before it collects them, whatever the memory limit. With little
// memory, the process requests collections itself.
import { getHeapStatistics, setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { freeMemory } from "../base/index.ts";
import { adaptHeapHeadroom } from "./heap-headroom.ts";
import { memoryLimitBytes } from "./memory.ts";
import { readAnonymousBytes } from "./memory-pressure.ts";

interface Heap {
  /** Returns the size of all objects and buffers, including garbage. */
  usedBytes(): number;
  /**
   * A minor collection frees short-lived garbage and takes about 1 ms. A major one frees all garbage in about 15 ms.
   */
  collect(type: "minor" | "major"): void;
  /** Returns free pages to the kernel. */
  trim(): void;
}

/** From this memory limit on, V8's own schedule is good enough, and has shorter pauses. */
const ampleMemoryBytes = 1024 * 1024 * 1024;
/** A collection starts when memory use has grown by these fractions of the memory limit. */
const minorShare = 1 / 32;
const majorShare = 1 / 16;
const pollMs = { min: 1, max: 20 };

/** Forces a garbage collection whenever memory use has grown by a fixed fraction of the memory limit. */
export class GarbageLimiter {
  readonly #heap: Heap;
  readonly #minorBytes: number;
  readonly #majorBytes: number;
  /**
   * The lowest memory use since the last collection, and since the last major one. Growth is measured from these
   * values, which V8's own collections lower too.
   */
  #minorBase: number;
  #majorBase: number;
  #lastBytes: number;
  /** The highest memory use since the last trim. */
  #peakBytes = 0;
  #delayMs = pollMs.min;

  constructor(heap: Heap, limitBytes: number) {
    this.#heap = heap;
    this.#minorBytes = limitBytes * minorShare;
    this.#majorBytes = limitBytes * majorShare;
    this.#minorBase = this.#majorBase = this.#lastBytes = heap.usedBytes();
  }

  /** Collects garbage if needed. Returns the delay until the next poll in ms, which is shorter while use grows fast. */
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
    // Memory that V8's own collections have freed is trimmed here, because the next forced collection may be far off.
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

/**
 * Memory that is free only between two collections is needed again soon, so it must stay free for several polls. A trim
 * can pause a busy member for 20 ms, which a few megabytes do not justify.
 */
const slack = { bytesMax: 32 << 20, polls: 6, pollMs: 5_000 };

interface Allocator extends Pick<Heap, "trim"> {
  /** Returns the resident memory that V8 does not account for: free pages of malloc, and native allocations. */
  slackBytes(): number;
}

/**
 * glibc returns only the end of its heap to the kernel, so a process keeps the size of its peak, such as the raft log
 * for a member that was down. This trims the heap when much of it has stayed free.
 */
export class SlackTrimmer {
  readonly #allocator: Allocator;
  /** The lowest slack since the last trim. Trimming cannot return that part. */
  #baseBytes: number;
  #pollsAbove = 0;

  constructor(allocator: Allocator) {
    this.#allocator = allocator;
    this.#baseBytes = allocator.slackBytes();
  }

  poll(): void {
    const bytes = this.#allocator.slackBytes();
    this.#baseBytes = Math.min(this.#baseBytes, bytes);
    this.#pollsAbove = bytes - this.#baseBytes > slack.bytesMax ? this.#pollsAbove + 1 : 0;
    if (this.#pollsAbove < slack.polls) return;
    this.#allocator.trim();
    this.#baseBytes = this.#allocator.slackBytes();
    this.#pollsAbove = 0;
  }
}

function glibcAllocator(): Allocator {
  const trim = mallocTrim();
  return {
    slackBytes() {
      const { total_physical_size: heap, external_memory: buffers } = getHeapStatistics();
      return readAnonymousBytes() - heap - buffers;
    },
    trim: () => trim?.(),
  };
}

let running: GarbageLimiter | undefined;

/**
 * Forces a full collection, for garbage that arises without any growth, such as the buffers of clients that have left.
 * With ample memory it does nothing, because the heap may then be too large to collect in one pause.
 */
export function collectGarbage(): void {
  running?.collectAll();
}

/**
 * Adapts garbage collection to the memory limit. A server calls this before it loads its data. With little memory,
 * collections become more frequent than V8's default, and with ample memory less frequent.
 */
export function limitGarbage(): void {
  // When a process first frees a buffer in this way, V8 discards all optimized code that uses buffers. At the start
  // there is little of it. At the first scrub or compaction, all members would recompile under load at the same time.
  freeMemory(new ArrayBuffer(1));
  const limitBytes = memoryLimitBytes();
  if (limitBytes >= ampleMemoryBytes) {
    adaptHeapHeadroom();
    const trimmer = new SlackTrimmer(glibcAllocator());
    setInterval(() => trimmer.poll(), slack.pollMs).unref();
    return;
  }
  const limiter = new GarbageLimiter(v8Heap(), limitBytes);
  running = limiter;
  pollWhileAwake(() => limiter.poll());
}

/** A process that runs this many iterations of its event loop between two polls is busy, and a timer costs it less. */
const iterationsMax = 8;

/**
 * Repeats `poll` after the delay that it returns, but wakes no idle process for that, since garbage arises only while
 * the event loop runs. An unreferenced immediate waits for the next iteration that some other event causes.
 */
export function pollWhileAwake(poll: () => number): void {
  const delayMs = poll();
  const dueMs = performance.now() + delayMs;
  const check = (iterations: number): void => {
    const leftMs = dueMs - performance.now();
    if (leftMs <= 0) pollWhileAwake(poll);
    else if (delayMs < pollMs.max || iterations >= iterationsMax) setTimeout(pollWhileAwake, leftMs, poll).unref();
    else setImmediate(check, iterations + 1).unref();
  };
  check(0);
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

/**
 * Loads malloc_trim, which returns to the kernel the free pages that glibc keeps between used ones. Returns undefined
 * without glibc or node:ffi.
 */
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
