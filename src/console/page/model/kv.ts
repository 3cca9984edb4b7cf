// KV calls, converted to the page's types for bytes and 64-bit integers.
import { type ByteText, fromBase64, keyAfter, toBase64 } from "./bytes.ts";
import type { CallOptions, Gateway } from "./gateway.ts";

export interface Entry {
  readonly key: ByteText;
  readonly value: ByteText;
  readonly createRevision: bigint;
  readonly modRevision: bigint;
  /** Number of changes since the key was created. */
  readonly version: bigint;
  /** The lease ID in decimal, or "0" if the key has no lease. */
  readonly lease: string;
}

/** The keys in [`key`, `end`); only `key` if there is no end. */
export interface KeyRange {
  readonly key: ByteText;
  readonly end?: ByteText | undefined;
}

export interface JsonEntry {
  readonly key: string;
  readonly value?: string;
  readonly create_revision?: string;
  readonly mod_revision?: string;
  readonly version?: string;
  readonly lease?: string;
}

export interface JsonHeader {
  readonly revision?: string;
}

export function toEntry(json: JsonEntry): Entry {
  return {
    key: fromBase64(json.key),
    value: fromBase64(json.value),
    createRevision: BigInt(json.create_revision ?? 0),
    modRevision: BigInt(json.mod_revision ?? 0),
    version: BigInt(json.version ?? 0),
    lease: json.lease ?? "0",
  };
}

/** Converts a range for the JSON API. Keys cannot be empty, so an empty start becomes the smallest key, "\0". */
export function toJsonRange({ key, end }: KeyRange): { key: string; range_end?: string } {
  const from = toBase64(key === "" ? ("\0" as ByteText) : key);
  return end === undefined ? { key: from } : { key: from, range_end: toBase64(end) };
}

interface RangeQuery extends KeyRange, CallOptions {
  readonly limit?: number;
  readonly keysOnly?: boolean;
  readonly countOnly?: boolean;
  readonly revision?: bigint | undefined;
}

interface RangeResponse {
  readonly entries: readonly Entry[];
  /** The total number of keys in the range. */
  readonly count: number;
  readonly hasMore: boolean;
  readonly revision: bigint;
}

interface JsonRangeResponse {
  readonly header: JsonHeader;
  readonly kvs?: readonly JsonEntry[];
  readonly more?: boolean;
  readonly count?: string;
}

export async function readRange(gateway: Gateway, query: RangeQuery): Promise<RangeResponse> {
  const request = {
    ...toJsonRange(query),
    ...(query.limit === undefined ? {} : { limit: query.limit }),
    ...(query.keysOnly ? { keys_only: true } : {}),
    ...(query.countOnly ? { count_only: true } : {}),
    ...(query.revision === undefined ? {} : { revision: String(query.revision) }),
  };
  const response = await gateway.call<JsonRangeResponse>("kv/range", request, query);
  return {
    entries: (response.kvs ?? []).map(toEntry),
    count: Number(response.count ?? 0),
    hasMore: response.more === true,
    revision: BigInt(response.header.revision ?? 0),
  };
}

/** Undefined if there is no such key. */
export async function readKey(
  gateway: Gateway,
  key: ByteText,
  options: { revision?: bigint; signal?: AbortSignal } = {},
): Promise<Entry | undefined> {
  return (await readRange(gateway, { key, ...options })).entries[0];
}

const pageKeysMin = 8;
const pageKeysMax = 5000;
const pageBytesWanted = 1024 * 1024;

/** All entries of a range, in pages of about a mebibyte. */
export async function* readPages(gateway: Gateway, query: RangeQuery): AsyncGenerator<RangeResponse, void> {
  let key = query.key;
  let limit = query.keysOnly ? pageKeysMax : 64;
  for (;;) {
    const page = await readRange(gateway, { ...query, key, limit });
    yield page;
    const last = page.entries.at(-1);
    if (!page.hasMore || last === undefined) return;
    key = keyAfter(last.key);
    const bytes = page.entries.reduce((sum, { key, value }) => sum + key.length + value.length, 1);
    const fitting = Math.floor((limit * pageBytesWanted) / bytes);
    limit = Math.min(Math.max(fitting, pageKeysMin), limit * 4, pageKeysMax);
  }
}
