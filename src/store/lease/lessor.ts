import { assert, type Clock, etcdError, hashOfId, hashOfKey, ShardedMap } from "../../platform/base/index.ts";
import { leasepb } from "../../wire/protobuf/index.ts";
import type { Backend } from "../backend/index.ts";
import { type Checkpoint, ExpiryQueue } from "./expiry-queue.ts";
import type { Lease } from "./lease.ts";
import {
  checkpointIntervalMsDefault,
  checkpointsPerRequestMax,
  expiredPerPassMax,
  leaseTtlSecondsMax,
} from "./lease-limits.ts";
import { SortedKeys } from "./sorted-keys.ts";

export type { Checkpoint } from "./expiry-queue.ts";

export interface LessorOptions {
  readonly backend: Backend;
  readonly clock: Pick<Clock, "monotonicMs">;
  /** Shorter grants are raised to this (etcd: 3/2 election timeouts in whole seconds, rounded up). */
  readonly minTtlSeconds: number;
  /**
   * Whether the primary regularly records remaining TTLs in the log (etcd's --experimental-enable-lease-checkpoint).
   */
  readonly checkpointing: boolean;
  /** @default 5 minutes */
  readonly checkpointIntervalMs?: number;
  /** Called at each checkpoint: whether to store it on disk (etcd: by flag, or from cluster version 3.6). */
  readonly persistsCheckpoints: () => boolean;
}

export type Renewal =
  /** If `forgetCheckpoint` is set, the caller must clear the old checkpoint by proposing a `remainingTtl` of 0. */
  | { readonly kind: "renewed"; readonly ttl: bigint; readonly forgetCheckpoint: boolean }
  | { readonly kind: "not-found" }
  /** The lease is past its deadline but not revoked yet. The caller should retry after `onSettled`. */
  | { readonly kind: "expired" }
  | { readonly kind: "not-primary" };

export type TimeToLive =
  /**
   * `ttl` is in whole seconds, truncated: 0 or less once expired. `keys` are the current keys, latin1, in byte order.
   */
  | {
      readonly kind: "found";
      readonly ttl: bigint;
      readonly grantedTtl: bigint;
      readonly keys: Pick<SortedKeys, "toArray">;
    }
  | { readonly kind: "not-found" }
  | { readonly kind: "not-primary" };

export interface LeaseDeadline {
  readonly id: bigint;
  readonly deadlineMs: number;
}

/**
 * The leader is the primary and keeps the deadlines; the other members only have the leases. Deadlines are not
 * replicated: a new primary recomputes them.
 */
type Role = { readonly kind: "secondary" } | { readonly kind: "primary"; readonly times: ExpiryQueue };

/**
 * The lessor tracks the leases and their attached keys. Grants and revocations are applied from the raft log on every
 * member, but only the primary (the leader) tracks deadlines and renews leases. Bucket `lease` maps each ID, as 8
 * big-endian bytes, to a leasepb.Lease.
 */
export class Lessor {
  readonly #options: LessorOptions;
  readonly #leases = new ShardedMap<bigint, Lease>(hashOfId);
  readonly #leaseOfKey = new ShardedMap<string, Lease>(hashOfKey);
  readonly #settledListeners = new Map<bigint, Set<() => void>>();
  #role: Role = { kind: "secondary" };

  constructor(options: LessorOptions) {
    this.#options = options;
  }

  get isPrimary(): boolean {
    return this.#role.kind === "primary";
  }

  /**
   * The minimum TTL depends on this member's election timeout, so it may differ between members. The proposer therefore
   * raises a TTL to its own minimum, and all members store the TTL from the log entry.
   */
  get minTtlSeconds(): number {
    return this.#options.minTtlSeconds;
  }

  get size(): number {
    return this.#leases.size;
  }

  has(id: bigint): boolean {
    return this.#leases.has(id);
  }

  /**
   * All leases, in any order. `deadlineMs` is 0 except on the primary. Leases may be granted and
   * revoked during iteration.
   */
  *all(): Generator<LeaseDeadline, void> {
    for (const lease of this.#leases.values()) {
      const deadlineMs = this.#role.kind === "primary" ? this.#role.times.deadlineMs(lease) : 0;
      yield { id: lease.id, deadlineMs };
    }
  }

  /** All IDs; on the primary, those that expire first come first. */
  list(): bigint[] {
    return [...this.all()].sort((a, b) => a.deadlineMs - b.deadlineMs).map(({ id }) => id);
  }

  /**
   * Creates a lease of `ttl` seconds, raised to the minimum.
   * @throws {EtcdError} LeaseNotFound for ID 0, LeaseTTLTooLarge, LeaseExist.
   */
  grant(id: bigint, ttl: bigint): { readonly id: bigint; readonly ttl: bigint } {
    if (id === 0n) throw etcdError("LeaseNotFound");
    if (ttl > leaseTtlSecondsMax) throw etcdError("LeaseTTLTooLarge");
    if (this.#leases.has(id)) throw etcdError("LeaseExist");
    const lease = this.#add({ id, ttl, remainingTtl: 0n });
    this.#persist(lease);
    return { id, ttl: BigInt(lease.ttlSeconds) };
  }

  /** Adds a stored lease while loading. */
  restore(stored: Pick<leasepb.Lease, "id" | "ttl" | "remainingTtl">): void {
    this.#add(stored);
  }

  #add({ id, ttl, remainingTtl }: Pick<leasepb.Lease, "id" | "ttl" | "remainingTtl">): Lease {
    const lease: Lease = {
      id,
      ttlSeconds: Math.max(Number(ttl), this.#options.minTtlSeconds),
      storedTtlSeconds: Number(ttl),
      remainingTtlSeconds: Number(remainingTtl),
      isCheckpointProposed: false,
      keys: new SortedKeys(),
      isRevoked: false,
      time: undefined,
    };
    this.#leases.set(id, lease);
    if (this.#role.kind === "primary") this.#role.times.add(lease);
    return lease;
  }

  #persist({ id, storedTtlSeconds, remainingTtlSeconds }: Lease): void {
    const stored = leasepb.Lease.create({
      id,
      ttl: BigInt(storedTtlSeconds),
      remainingTtl: BigInt(remainingTtlSeconds),
    });
    this.#options.backend.put("lease", bucketKey(id), leasepb.Lease.encode(stored));
  }

  /**
   * Removes a lease. Returns the attached keys in byte order: the caller must read all of them, and deletes them in one
   * revision. Each key is detached when it is read, since detaching a million at once would take too long.
   * @throws {EtcdError} LeaseNotFound
   */
  revoke(id: bigint): Iterable<string> {
    const lease = this.#leases.get(id);
    if (lease === undefined) throw etcdError("LeaseNotFound");
    this.#leases.delete(id);
    if (this.#role.kind === "primary") this.#role.times.remove(lease);
    this.#options.backend.delete("lease", bucketKey(id));
    this.#settle(id);
    return this.#detachAll(lease.keys);
  }

  *#detachAll(keys: Iterable<string>): Iterable<string> {
    for (const key of keys) {
      this.#leaseOfKey.delete(key);
      yield key;
    }
  }

  /** The key's lease, 0 for none. */
  leaseOf(key: string): bigint {
    return this.#leaseOfKey.get(key)?.id ?? 0n;
  }

  /**
   * Attaches a key to a lease and detaches it from its previous one. With ID 0 or an unknown ID, the key is only
   * detached. Returns false for an unknown ID.
   */
  attach(id: bigint, key: string): boolean {
    const before = this.#leaseWith(key);
    if (before !== undefined && before.id === id) return true;
    if (before !== undefined) this.detach(key);
    if (id === 0n) return true;
    const lease = this.#leases.get(id);
    if (lease === undefined) return false;
    lease.keys.add(key);
    this.#leaseOfKey.set(key, lease);
    return true;
  }

  detach(key: string): void {
    if (this.#leaseWith(key)?.keys.delete(key)) this.#leaseOfKey.delete(key);
  }

  /**
   * Skips the lookup while no key has a lease, because V8 interns the string, which costs more than the rest of a put.
   */
  #leaseWith(key: string): Lease | undefined {
    return this.#leaseOfKey.size === 0 ? undefined : this.#leaseOfKey.get(key);
  }

  /** Keeps a lease alive. Only the primary does this, and nothing is replicated. */
  renew(id: bigint): Renewal {
    if (this.#role.kind !== "primary") return { kind: "not-primary" };
    const lease = this.#leases.get(id);
    if (lease === undefined) return { kind: "not-found" };
    if (this.#role.times.remainingMs(lease) <= 0) return { kind: "expired" };
    this.#role.times.renew(lease);
    const forgetCheckpoint = lease.remainingTtlSeconds > 0 || lease.isCheckpointProposed;
    return { kind: "renewed", ttl: BigInt(lease.ttlSeconds), forgetCheckpoint };
  }

  /**
   * Calls back once, when the lease is revoked or this member is no longer the primary. Returns an unsubscribe
   * function.
   */
  onSettled(id: bigint, listener: () => void): () => void {
    const listeners = this.#settledListeners.get(id) ?? new Set();
    this.#settledListeners.set(id, listeners);
    listeners.add(listener);
    return () => {
      listeners.delete(listener);
      if (listeners.size === 0 && this.#settledListeners.get(id) === listeners) {
        this.#settledListeners.delete(id);
      }
    };
  }

  #settle(id: bigint): void {
    const listeners = this.#settledListeners.get(id);
    this.#settledListeners.delete(id);
    for (const listener of listeners ?? []) listener();
  }

  timeToLive(id: bigint): TimeToLive {
    const lease = this.#leases.get(id);
    if (this.#role.kind !== "primary") return { kind: "not-primary" };
    if (lease === undefined) return { kind: "not-found" };
    return {
      kind: "found",
      ttl: BigInt(Math.trunc(this.#role.times.remainingMs(lease) / 1_000)),
      grantedTtl: BigInt(lease.ttlSeconds),
      keys: lease.keys,
    };
  }

  /** Attached keys; none if there is no such lease. */
  keysOf(id: bigint): SortedKeys {
    return this.#leases.get(id)?.keys ?? new SortedKeys();
  }

  /**
   * This member has become the leader. Every lease gets its TTL (the remaining TTL at the last checkpoint) plus
   * `extendMs`, usually the election timeout. With very many leases, `continuePromotion` must be called afterwards.
   */
  promote(extendMs: number): void {
    assert(this.#role.kind === "secondary", "a primary is not promoted");
    const { clock, checkpointing } = this.#options;
    const intervalMs = this.#options.checkpointIntervalMs ?? checkpointIntervalMsDefault;
    const checkpointIntervalMs = checkpointing ? intervalMs : undefined;
    const times = new ExpiryQueue({ clock, checkpointIntervalMs });
    times.addAll(this.#leases.values(), extendMs);
    this.#role = { kind: "primary", times };
  }

  /** Runs one more step of a promotion, and returns whether steps remain. Until then, some leases cannot expire. */
  continuePromotion(): boolean {
    return this.#role.kind === "primary" && this.#role.times.continueStart();
  }

  /** Discards all deadlines when this member loses the leadership, because only the leader expires leases. */
  demote(): void {
    this.#role = { kind: "secondary" };
    for (const id of [...this.#settledListeners.keys()]) this.#settle(id);
  }

  /** Leases to revoke, the longest expired first. Each is returned again only if it still exists 3 s later. */
  expired(max = expiredPerPassMax): bigint[] {
    if (this.#role.kind !== "primary") return [];
    return this.#role.times.expired(max).map((lease) => lease.id);
  }

  /** Whether the lease exists and is past its deadline. Only the primary knows that. */
  isExpired(id: bigint): boolean {
    const lease = this.#leases.get(id);
    return lease !== undefined && this.#role.kind === "primary" && this.#role.times.remainingMs(lease) <= 0;
  }

  /** Remaining TTLs to propose as one request; call again while it returns `max` of them. */
  dueCheckpoints(max = checkpointsPerRequestMax): Checkpoint[] {
    const due = this.#role.kind === "primary" ? this.#role.times.dueCheckpoints(max) : [];
    for (const { id } of due) this.#leases.get(id)!.isCheckpointProposed = true;
    return due;
  }

  /** Applies replicated remaining TTLs. Those of revoked leases are ignored. */
  applyCheckpoints(checkpoints: readonly Checkpoint[]): void {
    for (const { id, remainingTtl } of checkpoints) {
      const lease = this.#leases.get(id);
      if (lease === undefined) continue;
      lease.remainingTtlSeconds = Number(remainingTtl);
      lease.isCheckpointProposed = false;
      if (this.#options.persistsCheckpoints()) this.#persist(lease);
      if (this.#role.kind === "primary") this.#role.times.scheduleCheckpoint(lease);
    }
  }
}

function bucketKey(id: bigint): Buffer {
  const key = Buffer.alloc(8);
  key.writeBigInt64BE(id);
  return key;
}
