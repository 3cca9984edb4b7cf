import { etcdError } from "./errors.ts";

/** The caller that waits for the result of a job. */
export interface Cancellable {
  /** Calls `listener` once when the caller cancels, or immediately if it has already cancelled. */
  onCancel(listener: () => void): void;
}

const neverCancelled: Cancellable = { onCancel() {} };

type Waiter = PromiseWithResolvers<void>;

/**
 * The error is shared because thousands of callers may cancel in one tick, and capturing a stack trace for each would
 * block the event loop.
 */
const cancelled = etcdError("Canceled");

/**
 * Runs a few costly jobs at a time. The others wait in order, and are dropped when their callers cancel.
 *
 * Cancellations mean that the queueing delay exceeds the callers' timeouts. The oldest job is then about to time out as
 * well, so strict FIFO order would serve nobody. Every second slot then goes to the newest job. The others go to the
 * oldest, so a caller with a long timeout does not starve.
 */
export class Semaphore {
  readonly #jobsMax: number;
  readonly #waitingMax: number;
  /** Oldest first. */
  readonly #waiting = new Set<Waiter>();
  #newest: Waiter | undefined;
  #running = 0;
  /** True if a caller has cancelled since the last time that the newest job was served out of order. */
  #isOverloaded = false;
  #wasNewestLast = false;

  constructor(jobsMax: number, waitingMax = Number.POSITIVE_INFINITY) {
    this.#jobsMax = jobsMax;
    this.#waitingMax = waitingMax;
  }

  /** @throws {EtcdError} RequestTooManyRequests; Canceled, if the caller cancels before the job begins. */
  async run<Result>(job: () => Promise<Result>, caller = neverCancelled): Promise<Result> {
    if (this.#running < this.#jobsMax) this.#running++;
    else await this.#wait(caller);
    try {
      return await job();
    } finally {
      this.#releaseSlot();
    }
  }

  #wait(caller: Cancellable): Promise<void> {
    if (this.#waiting.size >= this.#waitingMax) throw etcdError("RequestTooManyRequests");
    const waiter: Waiter = Promise.withResolvers();
    this.#waiting.add(waiter);
    this.#newest = waiter;
    caller.onCancel(() => {
      if (!this.#waiting.delete(waiter)) return;
      this.#isOverloaded = true;
      waiter.reject(cancelled);
    });
    return waiter.promise;
  }

  #releaseSlot(): void {
    const next = this.#next();
    if (next === undefined) {
      this.#running--;
      this.#isOverloaded = false;
      return;
    }
    this.#waiting.delete(next);
    next.resolve();
  }

  #next(): Waiter | undefined {
    const newest = this.#newest;
    const mayGoFirst = this.#isOverloaded && !this.#wasNewestLast;
    this.#wasNewestLast = mayGoFirst && newest !== undefined && this.#waiting.has(newest);
    if (!this.#wasNewestLast) return this.#waiting.values().next().value;
    this.#isOverloaded = false;
    return newest;
  }
}
