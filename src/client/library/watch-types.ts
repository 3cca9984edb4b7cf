import type { KeyValue } from "./types.ts";

/** A key was created or updated. The event carries the new key-value. */
export interface PutEvent extends KeyValue {
  readonly type: "put";
  /** The revision of the change, equal to `modRevision`. */
  readonly revision: number;
  /** With `withPrevious`: the previous key-value, if the key existed. */
  readonly previous: KeyValue | undefined;
  /**
   * Whether this is the watch's last event for its revision, which completes the transaction. Always false for the
   * initial events of `withCurrent`.
   */
  readonly endsRevision: boolean;
}

/** A key was deleted, or its lease expired or was revoked. */
export interface DeleteEvent {
  readonly type: "delete";
  readonly revision: number;
  /** The key as a string. @throws {TypeError} if it is not valid UTF-8; use `keyBytes` instead */
  readonly key: string;
  readonly keyBytes: Uint8Array;
  /** With `withPrevious`: the deleted key-value, unless it has been compacted. */
  readonly previous: KeyValue | undefined;
  /** Whether this is the watch's last event for its revision, which completes the transaction or lease revocation. */
  readonly endsRevision: boolean;
}

/**
 * Changes up to `revision` are compacted and cannot be delivered: the watch started too far in the past, or was
 * disconnected for too long. A restore of the cluster has the same effect, and `revision` may then be lower than
 * before. The reader's state may be stale. The watch resumes after `revision`; with `withCurrent` it first delivers all
 * current key-values again.
 */
export interface CompactedEvent {
  readonly type: "compacted";
  readonly revision: number;
}

/** With `withCurrent`: all key-values that exist at `revision` have been delivered. Changes follow. */
export interface SyncedEvent {
  readonly type: "synced";
  readonly revision: number;
}

export type WatchEvent = PutEvent | DeleteEvent | CompactedEvent | SyncedEvent;

export interface WatchOptions {
  /** The revision to start watching at, inclusive. @default only future changes */
  readonly fromRevision?: number | undefined;
  /**
   * Starts with a `put` event for every existing key, followed by a `synced` event. Cannot be combined with
   * `fromRevision`.
   * @default false
   */
  readonly withCurrent?: boolean | undefined;
  /** Includes the previous key-value in each event. @default false */
  readonly withPrevious?: boolean | undefined;
  /** Delivers only this kind of event. @default both */
  readonly only?: "put" | "delete" | undefined;
  /** Cancels the watch. The loop over it exits without an error. */
  readonly signal?: AbortSignal | undefined;
}

/**
 * Delivers every event exactly once, in order. After a connection failure the watch reconnects and resumes where it
 * left off. It stops when its loop exits, its signal aborts or the client closes, and fails only if the cluster rejects
 * it.
 */
export interface Watch extends AsyncIterableIterator<WatchEvent>, AsyncDisposable {
  /**
   * Resolves once the watch is established, so that all later changes are delivered.
   * @throws {EtcdError} if the cluster rejects the watch
   */
  ready(): Promise<void>;
  return(): Promise<IteratorResult<WatchEvent, undefined>>;
}
