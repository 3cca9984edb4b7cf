import type { Condition } from "./transaction-types.ts";
import type { CallOptions, KeyValue, LeaseId } from "./types.ts";

export interface LeaseOptions extends CallOptions {
  /**
   * Seconds until the lease expires once it is no longer renewed. The cluster may raise a very short TTL.
   * @default 15
   */
  readonly ttlSeconds?: number | undefined;
}

/** A lease that is kept alive until it is closed. Keys attached to it exist as long as this process runs. */
export interface Lease extends AsyncDisposable {
  readonly id: LeaseId;
  readonly ttlSeconds: number;
  /**
   * Aborts when the lease is lost without `close()` being called: it was revoked, or could not be renewed in time.
   * Its keys are then deleted, or about to be. The signal aborts no later than the lease expires in the cluster.
   */
  readonly lost: AbortSignal;
  /**
   * Revokes the lease, which deletes its keys. If no server is reached within 5 seconds, they are deleted when it
   * expires.
   */
  close(): Promise<void>;
}

export interface RegisterOptions extends LeaseOptions {
  /** Ends the registration, or the wait for it. */
  readonly signal?: AbortSignal | undefined;
  /** How long to wait for the first write, in milliseconds. @default no timeout */
  readonly timeoutMs?: number | undefined;
  /** Called whenever the key has been written. */
  readonly onRegistered?: (() => void) | undefined;
  /** Called when the key is gone or may be, and when the cluster rejects a new write for a new reason. */
  readonly onLost?: ((reason: Error) => void) | undefined;
}

/** A key that exists as long as this process runs and reaches the cluster. */
export interface Registration extends AsyncDisposable {
  /** Deletes the key. If no server is reached within 5 seconds, it is deleted when its lease expires. */
  close(): Promise<void>;
}

/** Exclusive ownership of a lock or of leadership. */
export interface Ownership extends AsyncDisposable {
  /** The key that represents the ownership. */
  readonly key: string;
  /** A fencing token that increases with each owner. Pass it to systems that must reject earlier owners. */
  readonly revision: number;
  /** Aborts when the ownership is lost without being released, before anyone else can acquire it. */
  readonly lost: AbortSignal;
  /** A condition for transactions that must only run while the ownership is held. */
  readonly isOwned: Condition;
}

export interface LockOptions extends LeaseOptions {
  /** Cancels the wait for the lock, and propagates to the function that holds it. */
  readonly signal?: AbortSignal | undefined;
  /** How long to wait for the lock, in milliseconds. @default no timeout */
  readonly timeoutMs?: number | undefined;
}

export interface Lock extends Ownership {
  /** Releases the lock. If no server is reached within 5 seconds, it is released when its lease expires. */
  release(): Promise<void>;
}

export interface Leadership extends Ownership {
  /** Changes the value that followers see. @throws {EtcdError} OWNERSHIP_LOST */
  proclaim(value: string | Uint8Array, options?: CallOptions): Promise<void>;
  /** Resigns, so that the next candidate becomes the leader. */
  resign(): Promise<void>;
}

/** Elects one leader among the candidates for a name: the one that has waited longest. */
export interface Election {
  readonly name: string;
  /** Waits until elected. `value` is published to observers; it can be the leader's address, for example. */
  campaign(value: string | Uint8Array, options?: LockOptions): Promise<Leadership>;
  /**
   * Waits until elected, runs the function and resigns. The function's signal aborts when leadership is lost.
   * @throws {EtcdError} OWNERSHIP_LOST if leadership was lost before the function finished
   */
  lead<T>(
    value: string | Uint8Array,
    run: (signal: AbortSignal, leadership: Leadership) => T | Promise<T>,
    options?: LockOptions,
  ): Promise<T>;
  /** Returns the leader's key and proclaimed value, or undefined if there is no leader. */
  leader(options?: CallOptions): Promise<KeyValue | undefined>;
  /** Yields the leader's key and value, now and after every change, until the signal aborts. */
  observe(options?: { readonly signal?: AbortSignal | undefined }): AsyncIterableIterator<KeyValue>;
}
