// The memory that clients can make a server hold. A process has one budget, each connection an account in it, and each
// call a reservation in that account. docs/reference/limits.md describes the policy for operators.
//
//   used bytes     what happens
//   above 1/2      a stream queues one response at a time
//   above 3/4      large reservations wait, the smallest account first; stalled calls are dropped to make room
//   above 7/8      small reservations wait too, and only one per account
//   above all      the largest calls of the largest accounts are dropped, first those without an effect;
//                  in a burst of events, first the watches whose output has waited longest
//
// An account within its equal share of the last quarter never waits and is never dropped, so other clients cannot
// keep a light one out. Essential calls have a further reserve, as a client with many leases exceeds that share.
import { etcdError } from "./errors.ts";
import {
  MemoryAccount,
  type MemoryClient,
  type MemoryKind,
  memoryKinds,
  type Reservation,
  type SharedBudget,
} from "./memory-account.ts";
import { chooseDropped, type SheddingOptions } from "./memory-shedding.ts";
import type { Clock, MonotonicMs, TcpSockets, Timer } from "./ports.ts";

/** A call that holds no more than this is small: an ordinary put, get or watch. */
export const smallCallBytes: number = 16 * 1024;
/** How long a reservation waits before it fails. It is below the request timeout of 7 s that clients expect. */
export const memoryWaitMs = 5_000;
const checkMs = 250;
/** The minimum share of each account. It fits a watch, a lease and a few small calls. */
const shareBytesMin = 2 * smallCallBytes;
/** Essential calls and running writes are each protected from being dropped up to this fraction of the full budget. */
const reserveShare = 1 / 16;
/**
 * An essential call may always grow by this much, which is enough to read one lease renewal. A stream with many pending
 * renewals is not a small call, and its leases would expire while it waited.
 */
const essentialStepBytes = 128;

/**
 * The error is shared because thousands of calls may fail in one tick, and capturing a stack trace for each would block
 * the event loop.
 */
export const tooManyRequests: Error = etcdError("RequestTooManyRequests");

/** The ways in which the budget sheds load, as they appear in the log and the metrics. */
export const shedActions = ["rejected call", "dropped call", "rejected connection", "dropped connection"] as const;
type ShedAction = (typeof shedActions)[number];

interface BudgetOptions {
  readonly bytesMax: number;
  readonly clock: Pick<Clock, "monotonicMs" | "after" | "soon">;
  readonly tcp?: TcpSockets | undefined;
  readonly onShed?: (action: ShedAction, account: Pick<MemoryAccount, "address" | "bytes">) => void;
}

type Choice = Pick<SheddingOptions, "isEligible" | "compare">;

interface Waiter extends PromiseWithResolvers<void> {
  readonly reservation: Reservation;
  readonly bytes: number;
  readonly deadlineMs: MonotonicMs;
  unsubscribe(): void;
}

/**
 * Counts the memory that all clients hold, and applies the policy at the top of this file. It allocates nothing itself.
 * Calls are dropped only from scheduled callbacks, never while a caller is changing a reservation.
 */
export class MemoryBudget implements SharedBudget {
  readonly clock: BudgetOptions["clock"];
  readonly tcp: TcpSockets | undefined;
  /** The configured size. `bytesMax` is lower while the process is near its memory limit. */
  readonly fullBytes: number;
  readonly #onShed: BudgetOptions["onShed"];
  readonly #accounts = new Set<MemoryAccount>();
  /** Each account's waiters, in order of arrival. An account without waiters has no entry. */
  readonly #waiters = new Map<MemoryAccount, Set<Waiter>>();
  readonly #bytesByKind = new Float64Array(memoryKinds.length);
  #bytesMax: number;
  #bytes = 0;
  #connectionBytes = 0;
  #lentBytes = 0;
  #isSettleDue = false;
  #timer: Timer | undefined;

  constructor({ bytesMax, clock, tcp, onShed }: BudgetOptions) {
    this.tcp = tcp;
    this.clock = clock;
    this.fullBytes = this.#bytesMax = bytesMax;
    this.#onShed = onShed;
  }

  get bytesMax(): number {
    return this.#bytesMax;
  }

  get usedBytes(): number {
    return this.#bytes;
  }

  get waitingCount(): number {
    let count = 0;
    for (const waiters of this.#waiters.values()) count += waiters.size;
    return count;
  }

  /** True if more than half of the budget is used. Producers of responses should then queue as little as possible. */
  get isShort(): boolean {
    return this.#bytes > this.#bytesMax / 2;
  }

  /**
   * The limit for a socket's unsent output in the kernel. It grows with the budget, because it also limits what a busy
   * process sends to one client in an iteration of the event loop.
   */
  get unsentBytesMax(): number {
    return Math.max(64 * 1024, Math.floor(this.fullBytes / 512));
  }

  bytesOf(kind: MemoryKind): number {
    return this.#bytesByKind[memoryKinds.indexOf(kind)]!;
  }

  accounts(): Iterable<MemoryAccount> {
    return this.#accounts;
  }

  /** Lowers the budget, or raises it again up to `fullBytes`. */
  resize(bytesMax: number): void {
    this.#bytesMax = Math.min(this.fullBytes, bytesMax);
    this.#settleSoon();
  }

  /**
   * Opens the account of a connection that takes `idleBytes` while it is idle.
   * @returns undefined if idle connections would take more than half of the budget; the caller closes the connection
   */
  open(client: MemoryClient, idleBytes: number): MemoryAccount | undefined {
    const account = new MemoryAccount(this, client, idleBytes);
    if (this.#connectionBytes + idleBytes > this.fullBytes / 2) {
      this.#onShed?.("rejected connection", account);
      return undefined;
    }
    this.#accounts.add(account);
    this.#connectionBytes += idleBytes;
    account.connection.charge(idleBytes);
    return account;
  }

  /**
   * Replaces a loan for a flow-control window, and returns its new size. Loans are not counted as used, because data is
   * charged when it arrives. They total at most a quarter of the budget, and each leaves half of the rest to others.
   */
  lendWindow(heldBytes: number, wantedBytes: number): number {
    this.#lentBytes -= heldBytes;
    const roomBytes = this.isShort ? 0 : Math.max(0, this.#bytesMax / 4 - this.#lentBytes);
    const bytes = Math.min(wantedBytes, Math.floor(roomBytes / 2));
    this.#lentBytes += bytes;
    return bytes;
  }

  // The following methods are meant only for accounts and reservations.

  forget(account: MemoryAccount): void {
    if (this.#accounts.delete(account)) this.#connectionBytes -= account.idleBytes;
  }

  /** @param bytes - negative when they are released */
  count(kindIndex: number, bytes: number): void {
    this.#bytes += bytes;
    this.#bytesByKind[kindIndex]! += bytes;
    if (bytes > 0 ? this.#bytes > this.#bytesMax : this.#waiters.size > 0) this.#settleSoon();
  }

  /**
   * Reports whether the reservation may grow now. A large reservation may not overtake waiting ones, unless its account
   * stays within its share.
   */
  admits(reservation: Reservation, bytes: number): boolean {
    const total = this.#bytes + bytes;
    if (total <= this.#largeBytesMax && this.#waiters.size === 0) return true;
    if (this.#isWithinShare(reservation.account, bytes)) return true;
    if (reservation.isEssential && bytes <= essentialStepBytes) return true;
    if (reservation.bytes + bytes > smallCallBytes) return false;
    return reservation.isEssential || total <= this.#smallBytesMax;
  }

  /** Whether this much more could be charged without a call being dropped for it. */
  tolerates({ account }: Reservation, bytes: number): boolean {
    return this.#bytes + bytes <= this.#bytesMax || this.#isWithinShare(account, bytes);
  }

  /**
   * Charges the bytes when there is room.
   * @throws {EtcdError} RequestTooManyRequests
   */
  wait(reservation: Reservation, bytes: number): Promise<void> {
    const { account } = reservation;
    // A waiting call takes memory too, so a nearly full budget allows only one per account. That one is needed because
    // stalled calls are only dropped while some call waits.
    const isFull = this.#bytes > this.#smallBytesMax && this.#waiters.has(account);
    if (isFull || reservation.bytes + bytes > this.#largeBytesMax) {
      this.#onShed?.("rejected call", account);
      return Promise.reject(tooManyRequests);
    }
    const deadlineMs = this.clock.monotonicMs() + memoryWaitMs;
    const unsubscribe = reservation.onceClosed(() => this.#fail(waiter));
    const waiter: Waiter = { ...Promise.withResolvers<void>(), reservation, bytes, deadlineMs, unsubscribe };
    const waiters = this.#waiters.get(account) ?? new Set();
    this.#waiters.set(account, waiters.add(waiter));
    this.#settleSoon();
    this.#armCheck();
    return waiter.promise;
  }

  get #largeBytesMax(): number {
    return this.#bytesMax * (3 / 4);
  }

  get #smallBytesMax(): number {
    return this.#bytesMax * (7 / 8);
  }

  #isWithinShare(account: MemoryAccount, bytes: number): boolean {
    return account.bytes - account.idleBytes + bytes <= this.#shareBytes;
  }

  get #shareBytes(): number {
    return Math.max(shareBytesMin, (this.#bytesMax - this.#largeBytesMax) / this.#accounts.size);
  }

  /**
   * Schedules dropping calls that exceed the budget and granting memory to waiters. This is deferred because the code
   * that changed the count may be in the middle of serving a call that would be dropped.
   */
  #settleSoon(): void {
    if (this.#isSettleDue) return;
    this.#isSettleDue = true;
    this.clock.soon(() => {
      if (this.#bytes > this.#bytesMax) this.#dropExcess();
      this.#isSettleDue = false;
      this.#grant();
    });
  }

  /**
   * Grants memory to waiters. Those that would be admitted as new requests go first, for example because their account
   * has shrunk to its share. The others follow, starting with the smallest account. That stops at the first waiter that
   * does not fit, because smaller requests would otherwise starve it.
   */
  #grant(): void {
    for (const waiters of this.#waiters.values()) {
      for (const waiter of waiters) {
        if (!this.admits(waiter.reservation, waiter.bytes)) break;
        this.#serve(waiter);
      }
    }
    for (let waiter = this.#nextWaiter(); waiter !== undefined; waiter = this.#nextWaiter()) {
      if (this.#bytes + waiter.bytes > this.#largeBytesMax) return;
      this.#serve(waiter);
    }
  }

  #serve(waiter: Waiter): void {
    this.#remove(waiter);
    waiter.reservation.charge(waiter.bytes);
    waiter.resolve();
  }

  #nextWaiter(): Waiter | undefined {
    let next: Waiter | undefined;
    let leastBytes = Number.POSITIVE_INFINITY;
    for (const [account, [first]] of this.#waiters) {
      if (account.bytes + first!.bytes >= leastBytes) continue;
      leastBytes = account.bytes + first!.bytes;
      next = first;
    }
    return next;
  }

  #armCheck(): void {
    this.#timer ??= this.clock.after(checkMs, () => {
      this.#timer = undefined;
      this.#checkWaiters();
      if (this.#waiters.size > 0) this.#armCheck();
    });
  }

  #checkWaiters(): void {
    const nowMs = this.clock.monotonicMs();
    let wantedBytes = 0;
    for (const [account, waiters] of this.#waiters) {
      for (const waiter of waiters) {
        if (waiter.deadlineMs > nowMs) wantedBytes += waiter.bytes;
        else {
          this.#onShed?.("rejected call", account);
          this.#fail(waiter);
        }
      }
    }
    if (wantedBytes === 0) return;
    this.#dropLargest(this.#bytes + wantedBytes - this.#largeBytesMax, { isEligible: this.#findStalled() });
    this.#grant();
  }

  #fail(waiter: Waiter): void {
    if (this.#remove(waiter)) waiter.reject(tooManyRequests);
  }

  #remove(waiter: Waiter): boolean {
    const { account } = waiter.reservation;
    const waiters = this.#waiters.get(account);
    if (waiters?.delete(waiter) !== true) return false;
    waiter.unsubscribe();
    if (waiters.size === 0) this.#waiters.delete(account);
    return true;
  }

  /** Calls that make progress, and may have had an effect, are dropped only if the others do not free enough. */
  #dropExcess(): void {
    const isStalled = this.#findStalled();
    const drop = (choice: Choice): void => this.#dropLargest(this.#bytes - this.#smallBytesMax, choice);
    drop({ isEligible: (one) => one.refuse !== undefined || isStalled(one) });
    // A burst of events exceeds the budget before any call is stalled, and a client that reads may then hold the most.
    if (this.#bytes > this.#bytesMax && this.bytesOf("watches") > this.#bytesMax / 2) {
      drop({
        isEligible: (one) => one.kind === "watches" && one.unsentSinceMs !== undefined,
        compare: (a, b) => a.unsentSinceMs! - b.unsentSinceMs!,
      });
    }
    if (this.#bytes > this.#bytesMax) drop({ isEligible: () => true });
  }

  #findStalled(): (reservation: Reservation) => boolean {
    const nowMs = this.clock.monotonicMs();
    for (const account of this.#accounts) if (!this.#isWithinShare(account, 0)) account.sampleProgress(nowMs);
    return (reservation) => reservation.account.isStalled(reservation, nowMs);
  }

  #dropLargest(wantedBytes: number, choice: Choice): void {
    const reserves = { shareBytes: this.#shareBytes, reserveBytes: reserveShare * this.fullBytes };
    for (const reservation of chooseDropped(this.#accounts, { wantedBytes, ...choice, ...reserves })) {
      const { account } = reservation;
      this.#onShed?.(reservation === account.connection ? "dropped connection" : "dropped call", account);
      reservation.drop();
    }
  }
}

const stoppedClock: BudgetOptions["clock"] = { monotonicMs: () => 0, after: () => ({ cancel() {} }), soon() {} };

/** Creates a budget in which nothing waits or is dropped, for programs that do not serve the cluster's clients. */
export function unlimitedBudget(): MemoryBudget {
  return new MemoryBudget({ bytesMax: Number.MAX_SAFE_INTEGER, clock: stoppedClock });
}

/** A reservation for work that no client connection has asked for. */
export function unlimitedReservation(): Reservation {
  const client = { drop() {} };
  return unlimitedBudget()
    .open({ ...client, address: "" }, 0)!
    .reserve(client, "other");
}
