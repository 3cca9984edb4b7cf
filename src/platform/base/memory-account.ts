// These classes count the memory that each connection and each of its calls hold. The `MemoryBudget` uses the counts to
// decide which calls have to wait and which are dropped.
import { etcdError } from "./errors.ts";
import type { Clock, MonotonicMs, TcpSockets } from "./ports.ts";

/**
 * The kinds of memory use that the metrics distinguish. "connections" covers per-connection state and socket buffers,
 * and "http" covers all requests outside the v3 API.
 */
export const memoryKinds = [
  "connections",
  "reads",
  "writes",
  "watches",
  "leases",
  "snapshots",
  "http",
  "other",
] as const;
export type MemoryKind = (typeof memoryKinds)[number];

/** A call or a connection. */
export interface MemoryHolder {
  /** Aborts the call or closes the connection, so that its memory is released. */
  drop(): void;
}

export interface MemoryClient extends MemoryHolder {
  readonly address: string;
  /** The file descriptor of its socket, if it has one. */
  readonly descriptor?: number | undefined;
}

/** The part of the budget that accounts and reservations use. `MemoryBudget` documents the methods. */
export interface SharedBudget {
  readonly clock: Pick<Clock, "monotonicMs" | "after">;
  readonly tcp: TcpSockets | undefined;
  readonly isShort: boolean;
  readonly unsentBytesMax: number;
  count(kindIndex: number, bytes: number): void;
  admits(reservation: Reservation, bytes: number): boolean;
  tolerates(reservation: Reservation, bytes: number): boolean;
  wait(reservation: Reservation, bytes: number): Promise<void>;
  lendWindow(heldBytes: number, wantedBytes: number): number;
  forget(account: MemoryAccount): void;
}

/** A client that has neither read nor sent for this long is stalled. */
export const stalledClientMs = 1_000;
/** A call is stalled after this long even if the other calls of its connection make progress. */
export const starvedCallMs = 30_000;
/** Traffic below this size is not progress, because a stalled client may still ping or renew its leases. */
const progressBytes = 4 * 1024;
/** Replaces `unsentBytesMax` while socket buffers take a part of a short budget. */
const shortUnsentBytes = 16 * 1024;

const closed = etcdError("Canceled");

/**
 * Counts the memory of one call. A closed reservation refuses to grow, and its bytes are released as soon as every
 * `retain` has been matched by a `release`.
 */
export class Reservation {
  readonly account: MemoryAccount;
  /**
   * The time since which the call has been waiting for its client to read or send, or undefined if it is not waiting.
   */
  stalledSinceMs: MonotonicMs | undefined = undefined;
  /** Whether the client holds back this very call, so that traffic of its other calls does not explain the wait. */
  isHeldBack = false;
  /** The time since which none of its queued output has been sent. Unlike `stalledSinceMs`, it is exact. */
  unsentSinceMs: MonotonicMs | undefined = undefined;
  /** Set while the call cannot have had an effect. It fails the call with a status that says so. */
  refuse: (() => void) | undefined = undefined;
  isDropped = false;
  /** These link the account's reservations into a list. A Set would cost more than all the rest of the accounting. */
  previous: Reservation | undefined = undefined;
  next: Reservation | undefined = undefined;
  readonly #holder: MemoryHolder;
  #kindIndex: number;
  #bytes = 0;
  #isEssential = false;
  #isClosed = false;
  /** A reference count: one for the owner, plus one for each `retain`. */
  #users = 1;
  #closeListeners: Set<() => void> | undefined;

  constructor(account: MemoryAccount, holder: MemoryHolder, kind: MemoryKind) {
    this.account = account;
    this.#holder = holder;
    this.#kindIndex = memoryKinds.indexOf(kind);
  }

  get bytes(): number {
    return this.#bytes;
  }

  /**
   * An essential call is never refused memory while it stays small, and is dropped last among its connection's calls.
   */
  get isEssential(): boolean {
    return this.#isEssential;
  }

  set isEssential(isEssential: boolean) {
    if (this.#isClosed) return;
    this.account.essentialCalls += Number(isEssential) - Number(this.#isEssential);
    this.account.wasLastEssential = this.#isEssential = isEssential;
  }

  /** True if more than half of the budget is used. Producers of responses should then queue as little as possible. */
  get isShort(): boolean {
    return this.account.budget.isShort;
  }

  get kind(): MemoryKind {
    return memoryKinds[this.#kindIndex]!;
  }

  /** Counts the call under this kind in the metrics. */
  classify(kind: MemoryKind): void {
    const { budget } = this.account;
    budget.count(this.#kindIndex, -this.#bytes);
    this.#kindIndex = memoryKinds.indexOf(kind);
    budget.count(this.#kindIndex, this.#bytes);
  }

  /** Reserves bytes that are about to be allocated. Returns false if there is no room now. */
  tryGrow(bytes: number): boolean {
    if (this.#isClosed || !this.account.budget.admits(this, bytes)) return false;
    this.charge(bytes);
    return true;
  }

  /**
   * Like `tryGrow`, but waits for room.
   * @throws {EtcdError} RequestTooManyRequests; Canceled if the reservation is closed
   */
  grow(bytes: number): Promise<void> {
    if (this.#isClosed) return Promise.reject(closed);
    return this.tryGrow(bytes) ? Promise.resolve() : this.account.budget.wait(this, bytes);
  }

  /** Counts bytes that are already in memory and so cannot be refused. If they exceed the budget, calls are dropped. */
  charge(bytes: number): void {
    if (this.#users === 0) return;
    this.#bytes += bytes;
    this.account.bytes += bytes;
    this.account.budget.count(this.#kindIndex, bytes);
  }

  /**
   * Reports whether the budget tolerates a `charge` of this size. This is for the results of finished work, such as the
   * response to a write, which cannot wait for memory.
   */
  canCharge(bytes: number): boolean {
    return this.account.budget.tolerates(this, bytes);
  }

  shrink(bytes: number): void {
    this.charge(-bytes);
  }

  /**
   * Restarts or clears the stall time. Pass true whenever the client has made progress but has more to read or send,
   * and false when the call no longer waits for the client.
   */
  awaitClient(isAwaited: boolean): void {
    this.isHeldBack = false;
    this.stalledSinceMs = isAwaited ? this.account.budget.clock.monotonicMs() : undefined;
  }

  /** Call this when output begins to wait in a queue, and whenever some of it has been sent. */
  noteOutput({ isQueued }: { readonly isQueued: boolean }): void {
    this.unsentSinceMs = isQueued ? this.account.budget.clock.monotonicMs() : undefined;
  }

  /** Keeps the bytes counted until `release` is called. This is for work that continues after its client has left. */
  retain(): void {
    if (this.#users > 0) this.#users++;
  }

  release(): void {
    if (this.#users === 0) return;
    if (this.#users === 1) {
      this.shrink(this.#bytes);
      this.account.unlink(this);
    }
    this.#users--;
  }

  close(): void {
    if (this.#isClosed) return;
    if (this.#isEssential) this.account.essentialCalls--;
    this.#isClosed = true;
    this.release();
    if (this.#closeListeners !== undefined) for (const listener of this.#closeListeners) listener();
  }

  /** @returns a function that unsubscribes */
  onceClosed(listener: () => void): () => void {
    this.#closeListeners ??= new Set();
    this.#closeListeners.add(listener);
    return () => this.#closeListeners!.delete(listener);
  }

  drop(): void {
    this.isDropped = true;
    this.refuse?.();
    this.#holder.drop();
  }
}

/** The memory of one connection and its calls. */
export class MemoryAccount implements MemoryHolder {
  readonly budget: SharedBudget;
  readonly idleBytes: number;
  /** The memory of the connection itself, without its calls. Dropping this reservation closes the connection. */
  readonly connection: Reservation;
  /** Only the account's reservations change these three fields. */
  bytes = 0;
  essentialCalls = 0;
  wasLastEssential = false;
  readonly #client: MemoryClient;
  #newest: Reservation | undefined;
  /** The output in the kernel that is charged to `connection`, and since when there has been any. */
  #queuedBytes = 0;
  #queuedSinceMs: MonotonicMs | undefined;
  #unsentBytesMax = 0;
  #progress: { readonly bytes: number; readonly atMs: MonotonicMs } | undefined;

  constructor(budget: SharedBudget, client: MemoryClient, idleBytes: number) {
    this.budget = budget;
    this.idleBytes = idleBytes;
    this.#client = client;
    this.connection = new Reservation(this, this, "connections");
    this.#limitUnsent();
  }

  get address(): string {
    return this.#client.address;
  }

  /**
   * Predicts whether the connection's next request is essential. Both open calls and the latest call count, because a
   * client renews leases on one stream, while a proxy starts a new call for each renewal.
   */
  get isEssential(): boolean {
    return this.essentialCalls > 0 || this.wasLastEssential;
  }

  /** Creates the reservation for a new call. The caller must `close` it. */
  reserve(holder: MemoryHolder, kind: MemoryKind): Reservation {
    const reservation = new Reservation(this, holder, kind);
    reservation.previous = this.#newest;
    if (this.#newest !== undefined) this.#newest.next = reservation;
    this.#newest = reservation;
    return reservation;
  }

  /** Called when the connection has closed. The bytes of calls that are still running remain counted. */
  close(): void {
    this.connection.close();
    this.budget.forget(this);
  }

  /** Closes the connection. Its unsent output is discarded, or the kernel would keep it for minutes. */
  drop(): void {
    this.budget.tcp?.discardOnClose(this.#client.descriptor);
    this.#client.drop();
  }

  /** Updates the charge for the output that the kernel holds, or removes it. */
  chargeSocket({ isCounted }: { readonly isCounted: boolean }): void {
    const { tcp, clock } = this.budget;
    const bytes = (isCounted && tcp?.readQueuedBytes(this.#client.descriptor)) || 0;
    this.connection.charge(bytes - this.#queuedBytes);
    this.#queuedBytes = bytes;
    this.#queuedSinceMs = bytes === 0 ? undefined : (this.#queuedSinceMs ?? clock.monotonicMs());
    this.#limitUnsent(isCounted && this.budget.isShort ? shortUnsentBytes : undefined);
  }

  #limitUnsent(bytesMax = this.budget.unsentBytesMax): void {
    if (bytesMax !== this.#unsentBytesMax) this.budget.tcp?.limitUnsent(this.#client.descriptor, bytesMax);
    this.#unsentBytesMax = bytesMax;
  }

  /** Samples the socket's counters for `isStalled`. Only the kernel sees the progress within a large write. */
  sampleProgress(nowMs: MonotonicMs): void {
    const bytes = this.budget.tcp?.readTransferredBytes(this.#client.descriptor);
    if (bytes !== undefined && bytes - (this.#progress?.bytes ?? 0) >= progressBytes) {
      this.#progress = { bytes, atMs: nowMs };
    }
  }

  /** A call that only waits for its turn on a busy link is not stalled. */
  isStalled(reservation: Reservation, nowMs: MonotonicMs): boolean {
    const isCall = reservation !== this.connection;
    const sinceMs = reservation.stalledSinceMs ?? (isCall ? undefined : this.#queuedSinceMs);
    if (sinceMs === undefined || nowMs - sinceMs < stalledClientMs) return false;
    if (reservation.isHeldBack || (isCall && nowMs - sinceMs >= starvedCallMs)) return true;
    return this.#progress === undefined || nowMs - this.#progress.atMs >= stalledClientMs;
  }

  unlink(reservation: Reservation): void {
    const { previous, next } = reservation;
    if (previous !== undefined) previous.next = next;
    if (next !== undefined) next.previous = previous;
    if (this.#newest === reservation) this.#newest = previous;
    reservation.previous = reservation.next = undefined;
  }

  /**
   * Lists the reservations in the order in which they are dropped: the largest first, the newest among equals, and
   * essential ones last. The connection itself is ranked by the size of its socket's backlog.
   */
  listForDropping(): Reservation[] {
    const reservations: Reservation[] = [];
    for (let one = this.#newest; one !== undefined; one = one.previous) reservations.push(one);
    reservations.push(this.connection);
    const weigh = (one: Reservation): number => {
      if (one === this.connection) return one.bytes - this.idleBytes;
      return one.isEssential ? 0 : one.bytes;
    };
    return reservations.sort((a, b) => weigh(b) - weigh(a));
  }
}
