// A test's records of a cluster while clients use it: plain facts, from any source (a simulation, processes in network
// namespaces, a rolling replacement). `check-history.ts` says whether a correct cluster could have produced them. Times
// are milliseconds on one clock that all clients share; keys and values are strings with one character per byte.

/** One key-value of the key space as a reader sees it. */
export interface Pair {
  readonly key: string;
  readonly value: string;
  readonly createRevision: number;
  readonly modRevision: number;
  readonly version: number;
  /** 0n: none. */
  readonly lease: bigint;
}

/** One change of a revision; no value: the key was deleted. */
export interface Change {
  readonly key: string;
  readonly value: string | undefined;
}

export interface PutRequest {
  readonly kind: "put";
  readonly key: string;
  /** No two puts of a history write the same value, so that a write without a response can be recognised. */
  readonly value: string;
  readonly lease: bigint;
}

export interface DeleteRequest {
  readonly kind: "delete";
  readonly key: string;
  /** First key after the range; "": only the one key. */
  readonly end: string;
}

export interface RangeRequest {
  readonly kind: "range";
  readonly key: string;
  readonly end: string;
  /** 0: the newest. */
  readonly revision: number;
  readonly serializable: boolean;
}

/** True if the key has this value (undefined: no such key) or mod revision (0: no such key). */
export type Comparison =
  { readonly key: string; readonly value: string | undefined } | { readonly key: string; readonly modRevision: number };

export interface TxnRequest {
  readonly kind: "txn";
  readonly compare: readonly Comparison[];
  readonly success: readonly (PutRequest | DeleteRequest | RangeRequest)[];
  readonly failure: readonly (PutRequest | DeleteRequest | RangeRequest)[];
}

export type KeyValueRequest = PutRequest | DeleteRequest | RangeRequest | TxnRequest;

export type LeaseRequest =
  | { readonly kind: "grant"; readonly lease: bigint; readonly ttlSeconds: number }
  | { readonly kind: "keepAlive"; readonly lease: bigint }
  /** Deletes the lease's keys, in key order, in one revision. */
  | { readonly kind: "revoke"; readonly lease: bigint };

interface CompactRequest {
  readonly kind: "compact";
  readonly revision: number;
}

export type Request = KeyValueRequest | LeaseRequest | CompactRequest;

export type Outcome =
  | {
      readonly kind: "ok";
      /** From the response header. */
      readonly revision: number;
      /** For a transaction: the branch that was taken. */
      readonly succeeded?: boolean;
      /** Number of deleted keys, over all operations. */
      readonly deleted?: number;
      /** Results of the ranges, over all operations in order. */
      readonly pairs?: readonly Pair[];
      /** From a grant or keep-alive; 0: there is no such lease. */
      readonly ttlSeconds?: number;
    }
  /** Rejected: it never has an effect. */
  | { readonly kind: "refused"; readonly error: string }
  /** Lost, or failed with an error that leaves the result open: it has its effect once or never, now or later. */
  | { readonly kind: "unknown"; readonly error: string };

export interface OperationRecord<Req extends Request = Request> {
  /** The client, for messages. */
  readonly client: string;
  readonly request: Req;
  readonly invokedMs: number;
  /** When the outcome was known. */
  readonly returnedMs: number;
  readonly outcome: Outcome;
}

/** All changes of one revision. */
export interface RevisionRecord {
  readonly revision: number;
  /** In the order of the revision. */
  readonly changes: readonly Change[];
  /** When anybody first saw it: it happened no later. */
  readonly seenMs: number;
}

/** What one watcher received from its start to its end without interruption. */
export interface WatchRecord {
  readonly client: string;
  readonly key: string;
  readonly end: string;
  readonly startRevision: number;
  /** The watcher has everything up to here. */
  readonly lastRevision: number;
  readonly events: readonly WatchEventRecord[];
}

export interface WatchEventRecord extends Change {
  readonly revision: number;
  readonly seenMs: number;
}

export interface KeySpaceRecord {
  readonly revision: number;
  readonly pairs: readonly Pair[];
}

export interface ClusterHistory {
  /** The state before the first operation. @default an empty store, at revision 1 */
  readonly start?: KeySpaceRecord;
  readonly operations: readonly OperationRecord[];
  /**
   * The whole history from `start` on, without gaps, as one complete watch of all keys saw it (or from a member's
   * store). Operations and watches are compared with it.
   */
  readonly revisions: readonly RevisionRecord[];
  /**
   * `revisions` has only those that the clients saw. The missing ones, and those without changes, belong to other keys.
   */
  readonly isPartial?: boolean;
  readonly watches: readonly WatchRecord[];
  /** A lease may expire earlier than its client expects: by this share of its time, plus this long. */
  readonly leaseTolerance?: { readonly share: number; readonly ms: number };
}
