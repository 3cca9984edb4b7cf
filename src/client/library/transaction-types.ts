import type {
  Bytes,
  CallOptions,
  DeleteOptions,
  DeleteResult,
  KeyRange,
  KeyValue,
  LeaseId,
  PutOptions,
  PutResult,
  ReadAllOptions,
} from "./types.ts";

export type Relation = "=" | "!=" | "<" | ">";

/** A condition on a key, or on every key in a range. Created by `compare`. */
export interface Condition {
  readonly kind: "condition";
}

/** Builds conditions on a key or a range. A key that does not exist has version and revisions 0, and no value. */
export interface Comparable {
  exists(): Condition;
  isAbsent(): Condition;
  value(relation: Relation, value: Bytes): Condition;
  version(relation: Relation, version: number): Condition;
  createRevision(relation: Relation, revision: number): Condition;
  modRevision(relation: Relation, revision: number): Condition;
  lease(relation: Relation, lease: { readonly id: LeaseId } | LeaseId): Condition;
}

/** An operation in a transaction, typed by its result. Created by `op`. */
export interface Operation<out Result> {
  readonly kind: "operation";
  /** Carries the result type. Never set at run time. */
  readonly "~result"?: Result;
}

/** The key-values of a range. `count` is the total number of keys in the range, regardless of `limit`. */
export interface RangeResult {
  readonly pairs: readonly KeyValue[];
  readonly count: number;
}

/** The results of operations, in their order. */
export type ResultsOf<Operations extends readonly Operation<unknown>[]> = {
  readonly [Index in keyof Operations]: Operations[Index] extends Operation<infer Result> ? Result : never;
};

/** Runs `do` if every condition holds, and `else` otherwise. The whole transaction is atomic. */
export interface Transaction<Do extends readonly Operation<unknown>[], Else extends readonly Operation<unknown>[]> {
  /** @default always true */
  readonly if?: readonly Condition[] | undefined;
  readonly do?: readonly [...Do] | undefined;
  readonly else?: readonly [...Else] | undefined;
}

export type TransactionResult<Do extends readonly Operation<unknown>[], Else extends readonly Operation<unknown>[]> =
  | { readonly succeeded: true; readonly revision: number; readonly results: ResultsOf<Do> }
  | { readonly succeeded: false; readonly revision: number; readonly results: ResultsOf<Else> };

/** Creates the operations of a transaction. */
export interface Operations {
  get(key: Bytes): Operation<KeyValue | undefined>;
  getAll(range: KeyRange, options?: Omit<ReadAllOptions, keyof CallOptions | "serializable">): Operation<RangeResult>;
  put(key: Bytes, value: Bytes, options?: Omit<PutOptions, keyof CallOptions | "ttlSeconds">): Operation<PutResult>;
  delete(target: Bytes | KeyRange, options?: Omit<DeleteOptions, keyof CallOptions>): Operation<DeleteResult>;
  /** A nested transaction. */
  transaction<
    const Do extends readonly Operation<unknown>[] = [],
    const Else extends readonly Operation<unknown>[] = [],
  >(transaction: Transaction<Do, Else>): Operation<TransactionResult<Do, Else>>;
}
