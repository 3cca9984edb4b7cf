import type { Page, PageLease, PageRef } from "./page.ts";

/** The maximum number of pages that one call of `load` reads concurrently. */
const loadsMax = 8;

interface CachedPage extends Page {
  readonly ref: PageRef;
  /** The page's index in `#resident`. */
  readonly slot: number;
  /** The CLOCK reference bit, which is set if the page was used since the hand last passed it. */
  wasUsed: boolean;
}

/** Where evicted pages come from. */
export interface PageSource {
  /** Whether the page still exists. It stops existing when garbage collection replaces its segment. */
  has(page: PageRef): boolean;
  read(page: PageRef): Promise<Buffer>;
}

/**
 * Decides which pages stay in memory: those that are pinned, and as many others as the budget allows, chosen by the
 * CLOCK algorithm: pages used since the hand's last sweep are skipped.
 */
export class PageCache {
  readonly #source: PageSource;
  #bytesMax: number;
  readonly #pages = new Map<PageRef, CachedPage>();
  /** The ring that the CLOCK hand sweeps. It holds each page of `#pages` at its `slot`. */
  readonly #resident: (CachedPage | undefined)[] = [];
  readonly #freeSlots: number[] = [];
  #hand = 0;
  /** The number of leases on each pinned page. */
  readonly #pins = new Map<PageRef, number>();
  readonly #loading = new Map<PageRef, Promise<void>>();
  #bytes = 0;
  #largestPageBytes = 0;
  #hasEvicted = false;

  constructor(source: PageSource, bytesMax: number) {
    this.#source = source;
    this.#bytesMax = bytesMax;
  }

  /** The size of the largest page that has ever been in the cache. */
  get largestPageBytes(): number {
    return this.#largestPageBytes;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** Whether the budget has been too small for the pages that were used. */
  get isOverflowing(): boolean {
    return this.#hasEvicted || this.#bytes > this.#bytesMax;
  }

  /** Changes the budget. */
  limit(bytesMax: number): void {
    this.#bytesMax = bytesMax;
    this.#evict();
  }

  /** Returns the page and marks it as used, or returns undefined if it is not in memory. */
  get(ref: PageRef): Page | undefined {
    const page = this.#pages.get(ref);
    if (page !== undefined) page.wasUsed = true;
    return page;
  }

  /** Adds a page that is not in memory. Unless it is pinned, it may be evicted at once. */
  admit(ref: PageRef, { bytes, byteLength }: Page): Page {
    // The slot that was freed last is just behind the hand, which therefore reaches the new page last.
    const slot = this.#freeSlots.pop() ?? this.#resident.length;
    const page = { bytes, byteLength, ref, slot, wasUsed: true };
    this.#resident[slot] = page;
    this.#pages.set(ref, page);
    this.#bytes += bytes.length;
    this.#largestPageBytes = Math.max(this.#largestPageBytes, bytes.length);
    this.#evict();
    return page;
  }

  /** Drops a page; readers that still use its bytes keep them. */
  forget(ref: PageRef): void {
    const page = this.#pages.get(ref);
    if (page === undefined) return;
    this.#pages.delete(ref);
    this.#resident[page.slot] = undefined;
    this.#freeSlots.push(page.slot);
    this.#bytes -= page.bytes.length;
  }

  /** Evicts unpinned pages to meet the budget. Two sweeps are enough, as the first clears all reference bits. */
  #evict(): void {
    const resident = this.#resident;
    for (let steps = 2 * resident.length; steps > 0 && this.#bytes > this.#bytesMax; steps--) {
      const page = resident[this.#hand];
      this.#hand = (this.#hand + 1) % resident.length;
      if (page === undefined) continue;
      if (!page.wasUsed && !this.#pins.has(page.ref)) {
        this.forget(page.ref);
        this.#hasEvicted = true;
      }
      page.wasUsed = false;
    }
  }

  /** Prevents the eviction of these pages, whether they are in memory yet or not. */
  pin(refs: readonly PageRef[]): PageLease {
    const pins = this.#pins;
    for (const ref of refs) pins.set(ref, (pins.get(ref) ?? 0) + 1);
    let isReleased = false;
    const release = (): void => {
      if (isReleased) return;
      isReleased = true;
      for (const ref of refs) {
        const left = pins.get(ref)! - 1;
        if (left === 0) pins.delete(ref);
        else pins.set(ref, left);
      }
    };
    return { release };
  }

  /**
   * Loads pages and pins them. A page that garbage collection has replaced is skipped. The caller finds the new page
   * when it repeats its read.
   * @throws {BackendError}
   */
  async load(refs: readonly PageRef[]): Promise<PageLease> {
    const lease = this.pin(refs);
    const waiting = refs.filter((ref) => !this.#pages.has(ref));
    let next = 0;
    const worker = async (): Promise<void> => {
      while (next < waiting.length) await this.#loadOne(waiting[next++]!);
    };
    try {
      await Promise.all(Array.from({ length: Math.min(loadsMax, waiting.length) }, worker));
    } catch (error) {
      lease.release();
      throw error;
    }
    return lease;
  }

  #loadOne(ref: PageRef): Promise<void> {
    let loading = this.#loading.get(ref);
    if (loading === undefined) {
      loading = this.#read(ref).finally(() => this.#loading.delete(ref));
      this.#loading.set(ref, loading);
    }
    return loading;
  }

  async #read(ref: PageRef): Promise<void> {
    if (this.#pages.has(ref) || !this.#source.has(ref)) return;
    const bytes = await this.#source.read(ref);
    if (this.#source.has(ref)) this.admit(ref, { bytes, byteLength: bytes.length });
  }
}
