import { clampToNumber, clientError, type RangeResult, rangeQuery } from "../../../store/apply/index.ts";
import {
  type Cursor,
  decodeKeyValue,
  type Payload,
  type RangeQuery,
  type Store,
  withoutValue,
} from "../../../store/mvcc/index.ts";
import type { etcdserverpb } from "../../../wire/protobuf/index.ts";

/** Size of a part: it ends with the key-value that exceeds this. */
export const partRecordsMax = 1_000;
export const partBytes = 256 * 1024;

/**
 * The response to a range in parts, all at one revision, of any size: only one part is in memory. The key-values come
 * in key order; requests that sort or filter are not supported. Compactions keep what is still to be read until
 * `release`.
 */
export class RangeParts {
  readonly #store: Store;
  readonly #query: RangeQuery;
  readonly #keysOnly: boolean;
  readonly #checkAccess: () => void;
  /** The fields of the whole response except the key-values. */
  readonly #whole: RangeResult;
  #leftCount: number;
  #cursor: Cursor | undefined;
  #last: Payload | undefined;

  /**
   * @param checkAccess - throws once the caller is no longer allowed to read the range
   * @throws {EtcdError} Compacted, FutureRev
   */
  constructor(store: Store, request: etcdserverpb.RangeRequest, checkAccess: () => void = () => undefined) {
    const query = rangeQuery(request);
    const limit = request.countOnly ? 0 : clampToNumber(request.limit);
    this.#store = store;
    this.#checkAccess = checkAccess;
    this.#keysOnly = request.keysOnly;
    try {
      const counted = store.range({ ...query, countOnly: true });
      const count = counted.kind === "found" ? counted.count : 0;
      const { currentRevision: revision } = store;
      const more = limit > 0 && count > limit;
      this.#whole = { kind: "range", revision, payloads: [], more, count };
      this.#leftCount = request.countOnly ? 0 : more ? limit : count;
      this.#query = { ...query, limit: 0, revision: query.revision > 0 ? query.revision : revision };
      this.#cursor = store.cursor(this.#query);
    } catch (error) {
      throw clientError(error);
    }
  }

  /** The next part; the last one has the totals. @throws {EtcdError} Compacted, after a release */
  async next(): Promise<{ readonly part: RangeResult; readonly isLast: boolean }> {
    const payloads = this.#leftCount === 0 ? [] : await this.#read();
    this.#checkAccess();
    this.#leftCount -= payloads.length;
    this.#last = payloads.at(-1);
    const isLast = this.#leftCount === 0 || payloads.length === 0;
    const returned = this.#keysOnly ? payloads.map(withoutValue) : payloads;
    const totals = isLast ? this.#whole : { ...this.#whole, more: false, count: 0 };
    return { part: { ...totals, payloads: returned }, isLast };
  }

  async #read(): Promise<readonly Payload[]> {
    try {
      this.#cursor ??= this.#store.cursor(this.#rest());
      return await this.#cursor.next(Math.min(this.#leftCount, partRecordsMax), partBytes);
    } catch (error) {
      throw clientError(error);
    }
  }

  #rest(): RangeQuery {
    const last = this.#last;
    if (last === undefined) return this.#query;
    return { ...this.#query, key: `${decodeKeyValue(last).key}\0` };
  }

  /**
   * Call this at the end, and while no part is requested for long: compactions may then continue, and the next part may
   * be gone.
   */
  release(): void {
    this.#cursor?.close();
    this.#cursor = undefined;
  }
}
