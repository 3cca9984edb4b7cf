// The types of the library that more than one of its calls uses.

/** Keys and values are bytes. Text is sent as UTF-8. */
export type Bytes = string | Uint8Array;

/** All keys with a prefix (`""`: all keys), or those from `from` on and before `to`. */
export type KeyRange =
  | { readonly prefix: Bytes }
  | {
      readonly from: Bytes;
      /** Not included. @default to the last key */
      readonly to?: Bytes | undefined;
    };

/** The ID of a lease, in hexadecimal as etcdctl shows it. */
export type LeaseId = string;

/** Options common to all calls. */
export interface CallOptions {
  /** Ends the call, which rejects with the signal's reason. Whether a write was made is unknown then. */
  readonly signal?: AbortSignal | undefined;
  /** Time limit in milliseconds; Infinity: none. @default that of the client */
  readonly timeoutMs?: number | undefined;
}

/** A key with its value. */
export interface KeyValue {
  /** As text. @throws {TypeError} if it is not UTF-8: `keyBytes` has it */
  readonly key: string;
  /** As text. @throws {TypeError} if it is not UTF-8: `valueBytes` has it */
  readonly value: string;
  readonly keyBytes: Uint8Array;
  readonly valueBytes: Uint8Array;
  /** The revision at which the key was created. */
  readonly createRevision: number;
  /** The revision of its last change. */
  readonly modRevision: number;
  /** How often it was written since it was created: 1 or more. */
  readonly version: number;
  /** The attached lease. The key is deleted when the lease ends. */
  readonly lease: LeaseId | undefined;
}

export interface ReadOptions extends CallOptions {
  /** Reads at a past revision, which must not be compacted. @default the current revision */
  readonly revision?: number | undefined;
  /** Reads the server's local state, which may be stale. Works without a quorum. @default false */
  readonly serializable?: boolean | undefined;
}

export interface ReadAllOptions extends ReadOptions {
  /** Leaves the values out. @default false */
  readonly keysOnly?: boolean | undefined;
  /** The maximum number of keys. @default all */
  readonly limit?: number | undefined;
}

/** Pairs in key order at one revision, fetched in pages during iteration. Can be iterated once. */
export interface KeyValues extends AsyncIterable<KeyValue> {
  /** The revision that is read, once the first part has come. Watch from the next one on to miss nothing. */
  revision(): Promise<number>;
  /** All of them at once, for ranges that fit into memory. */
  toArray(): Promise<KeyValue[]>;
}

export interface PutOptions extends CallOptions {
  /** The key is deleted when this lease ends. @default no lease */
  readonly lease?: { readonly id: LeaseId } | LeaseId | undefined;
  /** The result has the pair that was replaced. @default false */
  readonly withPrevious?: boolean | undefined;
}

export interface PutResult {
  /** The revision of the write. */
  readonly revision: number;
  /** With `withPrevious`: the pair that was replaced, if there was one. */
  readonly previous: KeyValue | undefined;
}

export interface DeleteOptions extends CallOptions {
  /** The result has the deleted pairs. @default false */
  readonly withPrevious?: boolean | undefined;
}

export interface DeleteResult {
  readonly revision: number;
  /** Number of keys. */
  readonly deleted: number;
  /** With `withPrevious`: the deleted pairs. */
  readonly previous: readonly KeyValue[];
}
