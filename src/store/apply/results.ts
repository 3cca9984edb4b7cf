import type { Payload } from "../mvcc/index.ts";

// Results of key-value requests. Key-values stay encoded as in the store, so that a response is built by copying,
// without decoding anything.

export interface RangeResult {
  readonly kind: "range";
  /** The store's revision as the reader saw it. */
  readonly revision: number;
  readonly payloads: readonly Payload[];
  /** More key-values matched than the limit allows. */
  readonly more: boolean;
  /** Keys of the range at the requested revision, before limit and filters. */
  readonly count: number;
}

export interface PutResult {
  readonly kind: "put";
  readonly revision: number;
  /** The previous key-value, if it was requested and there was one. */
  readonly previous: Payload | undefined;
}

export interface DeleteRangeResult {
  readonly kind: "deleteRange";
  readonly revision: number;
  readonly deleted: number;
  /** The previous key-values in key order, if they were requested. */
  readonly previous: readonly Payload[];
}

export interface TxnResult {
  readonly kind: "txn";
  readonly revision: number;
  readonly succeeded: boolean;
  /** In the order of the operations. */
  readonly responses: readonly OperationResult[];
}

export type OperationResult = RangeResult | PutResult | DeleteRangeResult | TxnResult;
