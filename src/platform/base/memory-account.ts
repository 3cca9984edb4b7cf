// What one connection and each of its calls hold of the `MemoryBudget`, which decides who waits and who is dropped.
import { etcdError } from "./errors.ts";
import type { Clock, MonotonicMs } from "./ports.ts";

/** "connections" are their own state and socket buffers; "http" is any request that is not part of the v3 API. */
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
  /** Ends it, so that its memory is released. */
  drop(): void;
}

export interface MemoryClient extends MemoryHolder {
  readonly address: string;
}

/** The budget as its accounts use it. `MemoryBudget` describes the methods. */
export interface SharedBudget {
  readonly clock: Pick<Clock, "monotonicMs">;
  readonly isShort: boolean;
  count(kindIndex: number, bytes: number): void;
  admits(reservation: Reservation, bytes: number): boolean;
  tolerates(reservation: Reservation, bytes: number): boolean;
  wait(reservation: Reservation, bytes: number): Promise<void>;
  forget(account: MemoryAccount): void;
}

const closed = etcdError("Canceled");

/** The memory of one call. After `close` it cannot grow, and holds nothing unless it is retained. */
export class Reservation {
  readonly account: MemoryAccount;
  /** Since when the call has been waiting for its client to read or to send; undefined if it is not. */
  stalledSinceMs: MonotonicMs | undefined = undefined;
  isDropped = false;
  /** Neighbours in the account's list. A set would cost more than the rest of the accounting. */
  previous: Reservation | undefined = undefined;
  next: Reservation | undefined = undefined;
  readonly #holder: MemoryHolder;
  #kindIndex: number;
  #bytes = 0;
  #isEssential = false;
  #isClosed = false;
  /** The owner, and each `retain`. */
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

  /** Small reservations of such a call are never refused, and it is the last of its connection to be dropped. */
  get isEssential(): boolean {
    return this.#isEssential;
  }

  set isEssential(isEssential: boolean) {
    if (this.#isClosed) return;
    this.account.essentialCalls += Number(isEssential) - Number(this.#isEssential);
    this.account.wasLastEssential = this.#isEssential = isEssential;
  }

  /** The budget is more than half used: a producer should queue as little as it can. */
  get isShort(): boolean {
    return this.account.budget.isShort;
  }

  /** Counts the call under this kind in the metrics. */
  classify(kind: MemoryKind): void {
    const { budget } = this.account;
    budget.count(this.#kindIndex, -this.#bytes);
    this.#kindIndex = memoryKinds.indexOf(kind);
    budget.count(this.#kindIndex, this.#bytes);
  }

  /** Reserves bytes that are about to be allocated. False if there is no room now. */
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

  /** Counts bytes that cannot be refused, as they have arrived already. The budget may drop calls in return. */
  charge(bytes: number): void {
    if (this.#users === 0) return;
    this.#bytes += bytes;
    this.account.bytes += bytes;
    this.account.budget.count(this.#kindIndex, bytes);
  }

  /**
   * Whether `charge` would stay within the budget. For work that is done and cannot wait, such as a write's response.
   */
  canCharge(bytes: number): boolean {
    return this.account.budget.tolerates(this, bytes);
  }

  shrink(bytes: number): void {
    this.charge(-bytes);
  }

  /** Call this with true whenever the client has made progress but owes more, and with false when it owes nothing. */
  awaitClient(isAwaited: boolean): void {
    this.stalledSinceMs = isAwaited ? this.account.budget.clock.monotonicMs() : undefined;
  }

  /** Keeps the bytes until `release`, for work that goes on after its client has left. */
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
    this.#holder.drop();
  }
}

/** The memory of one connection and its calls. */
export class MemoryAccount {
  readonly budget: SharedBudget;
  readonly idleBytes: number;
  /** What the connection holds itself. Dropping it closes the connection. */
  readonly connection: Reservation;
  /** Changed only by its reservations. */
  bytes = 0;
  essentialCalls = 0;
  wasLastEssential = false;
  readonly #client: MemoryClient;
  #newest: Reservation | undefined;

  constructor(budget: SharedBudget, client: MemoryClient, idleBytes: number) {
    this.budget = budget;
    this.idleBytes = idleBytes;
    this.#client = client;
    this.connection = new Reservation(this, client, "connections");
  }

  get address(): string {
    return this.#client.address;
  }

  /** Its next request is probably essential too. A gRPC proxy begins a call for each renewal, and a client a stream. */
  get isEssential(): boolean {
    return this.essentialCalls > 0 || this.wasLastEssential;
  }

  /** Begins a call. Its owner must `close` the reservation. */
  reserve(holder: MemoryHolder, kind: MemoryKind): Reservation {
    const reservation = new Reservation(this, holder, kind);
    reservation.previous = this.#newest;
    if (this.#newest !== undefined) this.#newest.next = reservation;
    this.#newest = reservation;
    return reservation;
  }

  /** The connection is closed. Calls that still run keep their bytes. */
  close(): void {
    this.connection.close();
    this.budget.forget(this);
  }

  unlink(reservation: Reservation): void {
    const { previous, next } = reservation;
    if (previous !== undefined) previous.next = next;
    if (next !== undefined) next.previous = previous;
    if (this.#newest === reservation) this.#newest = previous;
    reservation.previous = reservation.next = undefined;
  }

  /**
   * The reservations in the order in which they are dropped: the largest first, the newest among equals, and essential
   * ones last. The connection itself takes its place by the size of its socket's backlog.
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
