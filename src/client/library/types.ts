// Types shared by several calls of the library.

/** Keys and values are bytes. Strings are encoded as UTF-8. */
export type Bytes = string | Uint8Array;

/** All keys with a prefix (`""` matches every key), or the half-open range [`from`, `to`). */
export type KeyRange =
  | { readonly prefix: Bytes }
  | {
      readonly from: Bytes;
      /** The exclusive end of the range. @default no upper bound */
      readonly to?: Bytes | undefined;
    };

/** The ID of a lease, in hexadecimal as etcdctl shows it. */
export type LeaseId = string;

/** Options common to all calls. */
export interface CallOptions {
  /** Cancels the call, which rejects with the signal's reason. A cancelled write may or may not have been applied. */
  readonly signal?: AbortSignal | undefined;
  /** Timeout in milliseconds, or Infinity for none. @default the client's `timeoutMs` */
  readonly timeoutMs?: number | undefined;
}

/** A key with its value, as a plain object. */
export interface KeyValue {
  /** The key as a string. @throws {TypeError} if it is not valid UTF-8; use `keyBytes` instead */
  readonly key: string;
  /** The value as a string. @throws {TypeError} if it is not valid UTF-8; use `valueBytes` instead */
  readonly value: string;
  readonly keyBytes: Uint8Array;
  readonly valueBytes: Uint8Array;
  /** The revision at which the key was created. */
  readonly createRevision: number;
  /** The revision at which the key was last modified. */
  readonly modRevision: number;
  /** The number of writes to the key since it was created, starting at 1. */
  readonly version: number;
  /** The attached lease. The key is deleted when the lease expires or is revoked. */
  readonly lease: LeaseId | undefined;
}

export interface ReadOptions extends CallOptions {
  /** Reads at a past revision, which must not be compacted. @default the current revision */
  readonly revision?: number | undefined;
  /** Reads the server's local state, which may be stale. Works without a quorum. @default false */
  readonly serializable?: boolean | undefined;
}

export interface ReadAllOptions extends ReadOptions {
  /** Returns only keys, without values. @default false */
  readonly keysOnly?: boolean | undefined;
  /** The maximum number of keys. @default all */
  readonly limit?: number | undefined;
  /** The server sorts before it applies `limit`. Only ascending keys are read in pages. @default "key" */
  readonly sortBy?: "key" | "value" | "version" | "createRevision" | "modRevision" | undefined;
  /** @default "ascending" */
  readonly order?: "ascending" | "descending" | undefined;
}

/** Key-values at one revision, fetched in pages during iteration. Can be iterated once. */
export interface KeyValues extends AsyncIterable<KeyValue> {
  /** Resolves to the revision of the read once the first page arrives. Watch from `revision + 1` to miss no event. */
  revision(): Promise<number>;
  /** Reads all key-values into an array. Use it only for ranges that fit in memory. */
  toArray(): Promise<KeyValue[]>;
}

export interface PutOptions extends CallOptions {
  /** Attaches the key to a lease. The key is deleted when the lease expires or is revoked. @default no lease */
  readonly lease?: { readonly id: LeaseId } | LeaseId | undefined;
  /** Deletes the key after this many seconds, by a lease of its own that nobody renews. Excludes `lease`. */
  readonly ttlSeconds?: number | undefined;
  /** Returns the previous key-value in `previous`. @default false */
  readonly withPrevious?: boolean | undefined;
}

export interface PutResult {
  /** The revision of the write. */
  readonly revision: number;
  /** With `withPrevious`: the previous key-value, if the key existed. */
  readonly previous: KeyValue | undefined;
}

export interface DeleteOptions extends CallOptions {
  /** Returns the deleted key-values in `previous`. @default false */
  readonly withPrevious?: boolean | undefined;
}

export interface DeleteResult {
  readonly revision: number;
  /** The number of deleted keys. */
  readonly deleted: number;
  /** With `withPrevious`: the deleted key-values. */
  readonly previous: readonly KeyValue[];
}
