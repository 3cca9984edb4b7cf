import { assert } from "../../platform/base/index.ts";
import type { Page, PageLease } from "./page.ts";

/** Evicted pages read concurrently. */
const loadsMax = 8;

/**
 * Decides which pages' bytes stay in memory: the growing one, those in use, and as many others as
 * the budget allows, chosen by the CLOCK algorithm: pages used since the hand's last sweep are skipped.
 */
export class PageCache {
  #bytesMax: number;
  /** The cached pages, each at its `slot`. The hand goes round them. */
  readonly #resident: (Page | undefined)[] = [];
  readonly #freeSlots: number[] = [];
  #hand = 0;
  readonly #loading = new Map<Page, Promise<void>>();
  #bytes = 0;
  #hasEvicted = false;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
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

  /** Registers a page whose bytes are now in memory. */
  admit(page: Page): void {
    assert(page.bytes !== undefined, "only a page with bytes is admitted");
    // The slot that was freed last is just behind the hand, which therefore reaches the new page last.
    page.slot = this.#freeSlots.pop() ?? this.#resident.length;
    this.#resident[page.slot] = page;
    this.#bytes += page.bytes.length;
    page.wasUsed = true;
    this.#evict();
  }

  /** Drops a page; readers that still use its bytes keep them. */
  forget(page: Page): void {
    if (page.bytes === undefined) return;
    this.#resident[page.slot] = undefined;
    this.#freeSlots.push(page.slot);
    this.#bytes -= page.bytes.length;
    page.bytes = undefined;
  }

  /** At most two sweeps: the first clears the reference bits. */
  #evict(): void {
    const resident = this.#resident;
    for (let steps = 2 * resident.length; steps > 0 && this.#bytes > this.#bytesMax; steps--) {
      const page = resident[this.#hand];
      this.#hand = (this.#hand + 1) % resident.length;
      if (page === undefined) continue;
      if (page.segment !== undefined && page.pins === 0 && !page.wasUsed) {
        this.forget(page);
        this.#hasEvicted = true;
      }
      page.wasUsed = false;
    }
  }

  /**
   * Loads pages and pins them. A page that garbage collection replaces meanwhile stays without bytes: a new search
   * finds its successor.
   * @throws {BackendError}
   */
  async load(pages: readonly Page[]): Promise<PageLease> {
    for (const page of pages) page.pins++;
    let isReleased = false;
    const release = (): void => {
      if (isReleased) return;
      isReleased = true;
      for (const page of pages) page.pins--;
    };
    const waiting = pages.filter((page) => page.bytes === undefined);
    let next = 0;
    const worker = async (): Promise<void> => {
      while (next < waiting.length) await this.#loadOne(waiting[next++]!);
    };
    try {
      await Promise.all(Array.from({ length: Math.min(loadsMax, waiting.length) }, worker));
    } catch (error) {
      release();
      throw error;
    }
    return { release };
  }

  #loadOne(page: Page): Promise<void> {
    let loading = this.#loading.get(page);
    if (loading === undefined) {
      loading = this.#read(page).finally(() => this.#loading.delete(page));
      this.#loading.set(page, loading);
    }
    return loading;
  }

  async #read(page: Page): Promise<void> {
    if (page.bytes !== undefined || page.isReplaced) return;
    const { file } = page.segment!;
    file.retain();
    try {
      const bytes = await page.segment!.readBlocks(page.block, page.block + 1);
      if (page.isReplaced) return;
      page.bytes = bytes;
      this.admit(page);
    } finally {
      void file.release();
    }
  }
}
