import { etcdserverpb, type mvccpb } from "../../wire/protobuf/index.ts";
import { type KeyRange, readInParts } from "../light/index.ts";
import { toWireRange } from "./bytes.ts";
import type { Calls } from "./calls.ts";
import { callOptionNames, rejectUnknown } from "./check-options.ts";
import { decodeKeyValue } from "./key-value.ts";
import type { Bytes, KeyValue, KeyValues, ReadAllOptions } from "./types.ts";

const { SortOrder, SortTarget } = etcdserverpb;
const sortOrders = { ascending: SortOrder.ASCEND, descending: SortOrder.DESCEND } as const;
const sortTargets = {
  key: SortTarget.KEY,
  value: SortTarget.VALUE,
  version: SortTarget.VERSION,
  createRevision: SortTarget.CREATE,
  modRevision: SortTarget.MOD,
} as const;

export const rangeOptionNames = ["keysOnly", "limit", "revision", "sortBy", "order"] as const;

/** Returns undefined for ascending keys, which is the order of every range. @throws {TypeError} */
export function toWireSort({
  sortBy = "key",
  order = "ascending",
}: ReadAllOptions): Pick<etcdserverpb.RangeRequest, "sortOrder" | "sortTarget"> | undefined {
  for (const [name, value, table] of [
    ["sortBy", sortBy, sortTargets],
    ["order", order, sortOrders],
  ] as const) {
    if (Object.hasOwn(table, value)) continue;
    throw new TypeError(`Invalid ${name} ${JSON.stringify(value)}; expected ${Object.keys(table).join(", ")}`);
  }
  if (sortBy === "key" && order === "ascending") return undefined;
  return { sortOrder: sortOrders[order], sortTarget: sortTargets[sortBy] };
}

type Page = IteratorResult<etcdserverpb.RangeResponse, void>;

/** The key-values of a range. The next page is fetched when the previous one is consumed. */
export class RangeReader implements KeyValues {
  readonly #parts: AsyncGenerator<etcdserverpb.RangeResponse, void, Buffer | undefined>;
  readonly #wantedRevision: number;
  #first: Promise<Page> | undefined;
  #isConsumed = false;

  /** Reads nothing yet. @throws {TypeError} */
  constructor(calls: Calls, range: KeyRange, options: ReadAllOptions) {
    rejectUnknown(options, [...rangeOptionNames, "serializable", ...callOptionNames]);
    const { keysOnly = false, limit, revision = 0, serializable = false, signal, timeoutMs } = options;
    const read = { range, revision, isKeysOnly: keysOnly, serializable, sort: toWireSort(options) };
    const keysMax = limit ?? Number.POSITIVE_INFINITY;
    if (!(keysMax >= 1)) throw new TypeError(`Invalid limit ${limit}; expected at least 1`);
    this.#parts = readInParts(calls, { ...read, keysMax }, { signal, timeoutMs });
    this.#wantedRevision = revision;
  }

  async revision(): Promise<number> {
    const { value } = await this.#begin();
    return this.#wantedRevision || (value?.header?.revision ?? 0);
  }

  async toArray(): Promise<KeyValue[]> {
    const pairs: KeyValue[] = [];
    for await (const kvs of this.pages()) for (const kv of kvs) pairs.push(decodeKeyValue(kv));
    return pairs;
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<KeyValue, void, void> {
    for await (const kvs of this.pages()) for (const kv of kvs) yield decodeKeyValue(kv);
  }

  async *pages(): AsyncGenerator<readonly mvccpb.KeyValue[], void, void> {
    if (this.#isConsumed) throw new TypeError("This result was already iterated; call getAll() again");
    this.#isConsumed = true;
    for (let part = await this.#begin(); part.done !== true; part = await this.#parts.next()) yield part.value.kvs;
  }

  #begin(): Promise<Page> {
    this.#first ??= this.#parts.next();
    return this.#first;
  }
}

/** Reads a key after a gap in its watch, through any outage. @throws {EtcdError} */
export async function rereadKey(calls: Calls, key: Bytes, signal: AbortSignal): Promise<KeyValue | undefined> {
  const options = { signal, timeoutMs: Number.POSITIVE_INFINITY };
  return (await new RangeReader(calls, toWireRange(key), options).toArray())[0];
}
