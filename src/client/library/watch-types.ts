import type { KeyValue } from "./types.ts";

/** A key was written: the event has the new pair. */
export interface PutEvent extends KeyValue {
  readonly type: "put";
  /** The revision of the change, equal to `modRevision`. */
  readonly revision: number;
  /** With `withPrevious`: the pair before, if there was one. */
  readonly previous: KeyValue | undefined;
  /**
   * This is the watch's last event for its revision, so the transaction is complete. False for pairs from
   * `withCurrent`.
   */
  readonly endsRevision: boolean;
}

/** A key was deleted, or its lease has ended. */
export interface DeleteEvent {
  readonly type: "delete";
  readonly revision: number;
  /** As text. @throws {TypeError} if it is not UTF-8: `keyBytes` has it */
  readonly key: string;
  readonly keyBytes: Uint8Array;
  /** With `withPrevious`: the deleted pair, unless it is compacted. */
  readonly previous: KeyValue | undefined;
  /** This is the watch's last event for its revision, so the transaction or the end of the lease is fully delivered. */
  readonly endsRevision: boolean;
}

/**
 * Changes up to `revision` are compacted and cannot be delivered: the watch started too far in the past, or was
 * disconnected for too long. The reader's state may be stale. The watch resumes after `revision`; with `withCurrent` it
 * first delivers all current pairs again.
 */
export interface CompactedEvent {
  readonly type: "compacted";
  readonly revision: number;
}

/** With `withCurrent`: all pairs that exist at `revision` have been delivered. Changes follow. */
export interface SyncedEvent {
  readonly type: "synced";
  readonly revision: number;
}

export type WatchEvent = PutEvent | DeleteEvent | CompactedEvent | SyncedEvent;

export interface WatchOptions {
  /** The first revision wanted. @default from now on */
  readonly fromRevision?: number | undefined;
  /**
   * Begins with a `put` for every pair that exists, and a `synced` after them. Not together with `fromRevision`.
   * @default false
   */
  readonly withCurrent?: boolean | undefined;
  /** Events have the pair before the change. @default false */
  readonly withPrevious?: boolean | undefined;
  /** Delivers only this kind of event. @default both */
  readonly only?: "put" | "delete" | undefined;
  /** Ends the watch: its loop ends without an error. */
  readonly signal?: AbortSignal | undefined;
}

/**
 * Changes in their order, each once. Connections that break are replaced, and the watch resumes where it was. It ends
 * with its loop, its signal or the client, and with an error only if the cluster refuses it.
 */
export interface Watch extends AsyncIterableIterator<WatchEvent>, AsyncDisposable {
  /** Resolves when the cluster has begun to watch: later changes are delivered. @throws {EtcdError} if it refuses */
  ready(): Promise<void>;
  return(): Promise<IteratorResult<WatchEvent, undefined>>;
}
