import { assert, freeBuffer } from "../../platform/base/index.ts";
import type { Backend } from "../backend/index.ts";
import { CorruptPageError } from "./errors.ts";
import type { PageLease } from "./page.ts";
import { checkPage, type Page, pageKeyOf } from "./page.ts";

/** Evicted pages read concurrently. */
const loadsMax = 8;

/**
 * Decides which pages' bytes stay in memory: those not passed to the backend yet, those in use, and as many others as
 * the budget allows, chosen by the CLOCK algorithm: pages used since the hand's last sweep are skipped.
 */
export class PageCache {
  readonly #backend: Backend;
  #bytesMax: number;
  /** The clock as a queue: the hand is at the front, skipped pages go to the back. */
  readonly #resident = new Set<Page>();
  readonly #loading = new Map<Page, Promise<void>>();
  #bytes = 0;
  /** Set while only the loader references the cache's pages: evicted ones can be freed at once. */
  isFilling = false;

  #hasEvicted = false;
  /** undefined: not computed yet. */
  #hasAll: boolean | undefined;

  /** A page read from disk was corrupt. */
  isDamaged = false;

  constructor(backend: Backend, bytesMax: number) {
    this.#backend = backend;
    this.#bytesMax = bytesMax;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /**
   * Whether all pages of the history are in memory, which is the case unless the store is larger than the budget: then
   * no read has a cache miss.
   */
  hasAll(pages: readonly Page[]): boolean {
    this.#hasAll ??= pages.every(({ bytes }) => bytes !== undefined);
    return this.#hasAll;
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
    this.#resident.add(page);
    this.#bytes += page.bytes.length;
    page.wasUsed = true;
    this.#evict();
  }

  /** The bytes of an admitted page were replaced by a copy of another length. */
  resized(previousLength: number, length: number): void {
    this.#bytes += length - previousLength;
  }

  /** Drops a replaced page; readers that still use its bytes keep them. */
  forget(page: Page): void {
    if (!this.#resident.delete(page)) return;
    this.#bytes -= page.bytes?.length ?? 0;
    page.bytes = undefined;
  }

  /** At most two sweeps: the first clears the reference bits. */
  #evict(): void {
    if (this.#bytes <= this.#bytesMax) return;
    let steps = this.#resident.size * 2;
    for (const page of this.#resident) {
      if (this.#bytes <= this.#bytesMax || steps-- === 0) return;
      this.#resident.delete(page);
      if (page.isStored && page.pins === 0 && !page.wasUsed) {
        this.#bytes -= page.bytes?.length ?? 0;
        if (this.isFilling && page.bytes !== undefined) freeBuffer(page.bytes);
        page.bytes = undefined;
        this.#hasAll = false;
        this.#hasEvicted = true;
      } else {
        page.wasUsed = false;
        this.#resident.add(page);
      }
    }
  }

  /**
   * Loads pages and pins them. A page replaced by compaction meanwhile stays without bytes: a new search finds its
   * successor.
   * @throws {CorruptPageError} if the backend does not have the page. @throws {BackendError}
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
    const key = pageKeyOf(page);
    const bytes = await this.#backend.get("key", key);
    if (page.isReplaced) return;
    try {
      this.#check(page, key, bytes);
    } catch (error) {
      this.isDamaged = true;
      throw error;
    }
    page.isChecked = true;
    page.bytes = bytes;
    this.#hasAll = undefined;
    this.admit(page);
  }

  #check(page: Page, key: Buffer, bytes: Buffer | undefined): void {
    if (bytes?.length !== page.byteLength) {
      throw new CorruptPageError(`expected ${page.byteLength} bytes of history, found ${bytes?.length ?? "none"}`, {
        bucket: "key",
        key,
      });
    }
    if (!page.isChecked) checkPage(key, bytes);
  }
}
