import type { Reservation } from "../../platform/base/index.ts";
import type { HeldHistory, Payload, Reading } from "../mvcc/index.ts";

// Results of key-value requests. Key-values stay encoded as in the store, so that a response is built by copying,
// without decoding anything.

/** Key-values of a response that stay in the store until the client takes them. */
export interface StoredPayloads {
  /** The number of key-values, which is at least 1. */
  readonly count: number;
  /** The encoded size of the key-values as a repeated protobuf field. */
  readonly bytes: number;
  readonly largestBytes: number;
  readonly held: HeldHistory;
  read(): Reading<readonly Payload[]>;
}

/** The memory that a response may take. */
export interface ResponseRoom {
  readonly memory: Pick<Reservation, "tryGrow" | "shrink">;
  /** Key-values beyond this size stay in the store. */
  readonly keptBytesMax: number;
}

/** Reads that fill in the key-values of a result. */
export interface PendingReads {
  /** The owner must release this hold after `run` or, if `hasStored` is set, after reading the stored key-values. */
  readonly held: HeldHistory;
  readonly hasStored: boolean;
  /** The bytes reserved for key-values in memory. The owner releases the reservation after encoding them. */
  readonly keptBytes: number;
  /** @throws {EtcdError} ResponseTooLarge; RequestTooManyRequests if there is no memory to sort */
  run(room: ResponseRoom): Reading<never>;
}

/** These fields are set only on a request's top-level result, not on results nested in a transaction. */
interface Outermost {
  /** The entry was applied, but its result lacks key-values until these reads have run. */
  readonly deferred?: { readonly reads: PendingReads; readonly createdRevision: number | undefined };
  /** The bytes of the client's memory reservation that cover the key-values in memory. */
  readonly reservedBytes?: number;
}

interface WithKeyValues extends Outermost {
  /** This is set if the key-values were left in the store. The result's `payloads` or `previous` is then empty. */
  readonly stored?: StoredPayloads | undefined;
}

export interface RangeResult extends WithKeyValues {
  readonly kind: "range";
  /** The store's revision as the reader saw it. */
  readonly revision: number;
  readonly payloads: readonly Payload[];
  /** More key-values matched than the limit allows. */
  readonly more: boolean;
  /** Keys of the range at the requested revision, before limit and filters. */
  readonly count: number;
}

export interface PutResult extends WithKeyValues {
  readonly kind: "put";
  readonly revision: number;
  /** The previous key-value, if it was requested and there was one. */
  readonly previous: Payload | undefined;
}

export interface DeleteRangeResult extends WithKeyValues {
  readonly kind: "deleteRange";
  readonly revision: number;
  readonly deleted: number;
  /** The previous key-values in key order, if they were requested. */
  readonly previous: readonly Payload[];
}

export interface TxnResult extends Outermost {
  readonly kind: "txn";
  readonly revision: number;
  readonly succeeded: boolean;
  /** In the order of the operations. */
  readonly responses: readonly OperationResult[];
}

export type OperationResult = RangeResult | PutResult | DeleteRangeResult | TxnResult;
