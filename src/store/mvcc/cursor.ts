import type { Slicer } from "../../platform/base/index.ts";
import { readStep, retainable, type StepBounds, type View } from "./range.ts";
import type { OpenReader } from "./readers.ts";
import { type Cursor, continueAt, type Payload, type RangeQuery } from "./store-contract.ts";

/** Index entries examined between two checks of the clock. */
const stepEntries = 4096;

interface CursorParts {
  readonly view: View;
  readonly slicer: Slicer;
  readonly reader: OpenReader;
}

/** Reads a range in slices at one revision: newer writes are ignored. */
export class StoreCursor implements Cursor {
  readonly revision: number;
  readonly #parts: CursorParts;
  /** What has not been read yet. */
  #rest: RangeQuery | undefined;

  /** @param query must have an explicit revision, not 0 for the current one */
  constructor(query: RangeQuery, parts: CursorParts) {
    this.revision = query.revision;
    this.#rest = query;
    this.#parts = parts;
  }

  async next(recordsMax: number, bytesMax = Number.POSITIVE_INFINITY): Promise<readonly Payload[]> {
    const gathered: Payload[] = [];
    let bytes = 0;
    while (this.#rest !== undefined && gathered.length < recordsMax && bytes < bytesMax) {
      const left = { recordsMax: recordsMax - gathered.length, bytesMax: bytesMax - bytes };
      const step = await this.#step(this.#rest, left);
      for (const { start, end } of step) bytes += end - start;
      gathered.push(...step);
      if (this.#parts.slicer.isDue) await this.#parts.slicer.pause();
    }
    return gathered;
  }

  async #step(query: RangeQuery, bounds: Pick<StepBounds, "recordsMax" | "bytesMax">): Promise<readonly Payload[]> {
    const { view } = this.#parts;
    const { cache } = view.history;
    const releases: (() => void)[] = [];
    try {
      for (;;) {
        const step = readStep(view, query, { ...bounds, entriesMax: stepEntries });
        if ("payloads" in step) {
          this.#rest = step.nextKey === undefined ? undefined : continueAt(query, step.nextKey);
          return retainable(step.payloads, cache);
        }
        releases.push((await cache.load(step.pages)).release);
      }
    } finally {
      for (const release of releases) release();
    }
  }

  close(): void {
    this.#rest = undefined;
    this.#parts.reader.close();
  }
}
