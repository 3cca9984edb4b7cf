import type { Clock } from "../../../platform/base/index.ts";
import { type RangeResult, rangeQuery } from "../../../store/apply/index.ts";
import type { Cursor, Found, Payload, Store } from "../../../store/mvcc/index.ts";
import type { etcdserverpb } from "../../../wire/protobuf/index.ts";
import { shapeLargeRange } from "./large-range.ts";

/** Key-values read before yielding to other requests: about a millisecond's work. */
export const sliceRecordsMax = 2_000;

/** A range of any size at the revision when this was created. Compactions wait until it is read or closed. */
export class OpenRange {
  /** Number of key-values to read. */
  readonly pairs: number;
  readonly #request: etcdserverpb.RangeRequest;
  readonly #cursor: Cursor;
  readonly #counted: Pick<Found, "revision" | "count">;

  /** @throws {CompactedError | FutureRevisionError} */
  constructor(store: Store, request: etcdserverpb.RangeRequest) {
    const query = rangeQuery(request);
    // Counting does not need pages.
    this.#counted = store.range({ ...query, countOnly: true }) as Found;
    const { count } = this.#counted;
    this.pairs = query.countOnly ? 0 : query.limit > 0 ? Math.min(query.limit, count) : count;
    this.#request = request;
    this.#cursor = store.cursor(query);
  }

  /** Reads in slices, while other requests are served. */
  async read(clock: Clock): Promise<RangeResult> {
    try {
      const payloads: Payload[] = [];
      while (payloads.length < this.pairs) {
        const wanted = Math.min(sliceRecordsMax, this.pairs - payloads.length);
        const slice = await this.#cursor.next(wanted);
        if (slice.length === 0) break;
        for (const payload of slice) payloads.push(payload);
        if (payloads.length < this.pairs) await clock.yield();
      }
      return await shapeLargeRange(this.#request, { kind: "found", ...this.#counted, payloads }, clock);
    } finally {
      this.close();
    }
  }

  close(): void {
    this.#cursor.close();
  }
}
