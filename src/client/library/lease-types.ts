import type { Condition } from "./transaction-types.ts";
import type { CallOptions, KeyValue, LeaseId } from "./types.ts";

export interface LeaseOptions extends CallOptions {
  /** How long the lease outlives its holder, in seconds. The cluster may raise a very short time. @default 15 */
  readonly ttlSeconds?: number | undefined;
}

/** Kept alive until it is closed: keys that are put with it exist as long as this process does. */
export interface Lease extends AsyncDisposable {
  readonly id: LeaseId;
  readonly ttlSeconds: number;
  /**
   * Aborts when the lease is gone without having been closed here: it was revoked, or could not be renewed in time.
   * Then its keys are gone or about to go. It never aborts later than the cluster ends the lease.
   */
  readonly lost: AbortSignal;
  /**
   * Revokes the lease, which deletes its keys. If no server is reached within 5 seconds, they are deleted when it
   * expires.
   */
  close(): Promise<void>;
}

/** Exclusive ownership of a lock or of leadership. */
export interface Ownership extends AsyncDisposable {
  /** The key that represents the ownership. */
  readonly key: string;
  /** A fencing token that increases with each owner. Pass it to systems that must reject earlier owners. */
  readonly revision: number;
  /** Aborts when the ownership ends without being released, before anyone else can acquire it. */
  readonly lost: AbortSignal;
  /** A condition for transactions that must only run while the ownership is held. */
  readonly isOwned: Condition;
}

export interface LockOptions extends LeaseOptions {
  /** Cancels the wait for the lock, and propagates to the function that holds it. */
  readonly signal?: AbortSignal | undefined;
  /** For how long to wait, in milliseconds. @default as long as it takes */
  readonly timeoutMs?: number | undefined;
}

export interface Lock extends Ownership {
  /** If no server is reached within 5 seconds, the lock is free when its lease expires. */
  release(): Promise<void>;
}

export interface Leadership extends Ownership {
  /** Changes the value that followers see. @throws {EtcdError} OWNERSHIP_LOST */
  proclaim(value: string | Uint8Array, options?: CallOptions): Promise<void>;
  /** Gives up leadership to the next candidate. */
  resign(): Promise<void>;
}

/** Elects one leader among the candidates for a name: the one that has waited longest. */
export interface Election {
  readonly name: string;
  /** Waits until elected. The value tells others about the leader, such as its address. */
  campaign(value: string | Uint8Array, options?: LockOptions): Promise<Leadership>;
  /**
   * Waits until elected, runs the function and resigns. The function's signal aborts when the leadership ends.
   * @throws {EtcdError} OWNERSHIP_LOST if that was before the function ended
   */
  lead<T>(
    value: string | Uint8Array,
    run: (signal: AbortSignal, leadership: Leadership) => T | Promise<T>,
    options?: LockOptions,
  ): Promise<T>;
  /** The leader's pair, with the value that it proclaims; undefined while there is none. */
  leader(options?: CallOptions): Promise<KeyValue | undefined>;
  /** The leader's pair, now and after every change, until the signal aborts. */
  observe(options?: { readonly signal?: AbortSignal | undefined }): AsyncIterableIterator<KeyValue>;
}
