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

/** What must be true of a key, or of every key in a range. Made by `compare`. */
export interface Condition {
  readonly kind: "condition";
}

/** What is compared. A key that does not exist has version and revisions 0, and no value. */
export interface Comparable {
  exists(): Condition;
  isAbsent(): Condition;
  value(relation: Relation, value: Bytes): Condition;
  version(relation: Relation, version: number): Condition;
  createRevision(relation: Relation, revision: number): Condition;
  modRevision(relation: Relation, revision: number): Condition;
  lease(relation: Relation, lease: { readonly id: LeaseId } | LeaseId): Condition;
}

/** A part of a transaction, with the type of its result. Made by `op`. */
export interface Operation<out Result> {
  readonly kind: "operation";
  /** Only a type: never set. */
  readonly "~result"?: Result;
}

/** The pairs of a range, with the number of keys in it even if a limit was given. */
export interface RangeResult {
  readonly pairs: readonly KeyValue[];
  readonly count: number;
}

/** The results of operations, in their order. */
export type ResultsOf<Operations extends readonly Operation<unknown>[]> = {
  readonly [Index in keyof Operations]: Operations[Index] extends Operation<infer Result> ? Result : never;
};

/** All of `do`, if every condition is true; otherwise all of `else`. Others see everything at once, or nothing. */
export interface Transaction<Do extends readonly Operation<unknown>[], Else extends readonly Operation<unknown>[]> {
  /** @default always true */
  readonly if?: readonly Condition[] | undefined;
  readonly do?: readonly [...Do] | undefined;
  readonly else?: readonly [...Else] | undefined;
}

export type TransactionResult<Do extends readonly Operation<unknown>[], Else extends readonly Operation<unknown>[]> =
  | { readonly succeeded: true; readonly revision: number; readonly results: ResultsOf<Do> }
  | { readonly succeeded: false; readonly revision: number; readonly results: ResultsOf<Else> };

/** Makes the parts of transactions. */
export interface Operations {
  get(key: Bytes): Operation<KeyValue | undefined>;
  getAll(range: KeyRange, options?: Omit<ReadAllOptions, keyof CallOptions | "serializable">): Operation<RangeResult>;
  put(key: Bytes, value: Bytes, options?: Omit<PutOptions, keyof CallOptions>): Operation<PutResult>;
  delete(target: Bytes | KeyRange, options?: Omit<DeleteOptions, keyof CallOptions>): Operation<DeleteResult>;
  /** A transaction inside the other one. */
  transaction<
    const Do extends readonly Operation<unknown>[] = [],
    const Else extends readonly Operation<unknown>[] = [],
  >(transaction: Transaction<Do, Else>): Operation<TransactionResult<Do, Else>>;
}
