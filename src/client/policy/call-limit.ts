import type { MonotonicMs, Timer } from "../../platform/base/index.ts";
import { type ClientError, canceledError, deadlineError } from "./client-error.ts";

/** The client's sources of time and randomness. */
export interface ClientDeps {
  monotonicMs(): MonotonicMs;
  /** Calls `run` once after `delayMs`. Keeps the process alive, as a waiting call is unfinished work. */
  after(delayMs: number, run: () => void): Timer;
  /** Uniformly distributed over 0 <= n < 1. */
  fraction(): number;
}

interface LimitOptions {
  readonly timeoutMs?: number | undefined;
  readonly signal?: AbortSignal | undefined;
}

/**
 * The deadline and cancellation of a call, like Go's context. Release it when the call has ended. A limit derived with
 * `within` ends when its parent does.
 */
export class CallLimit {
  readonly deps: ClientDeps;
  #deadlineMs: number;
  readonly #waiting = new Set<(error: ClientError) => void>();
  #error: ClientError | undefined;
  #timer: Timer | undefined;
  #detach: () => void = () => {};

  constructor(deps: ClientDeps, options: LimitOptions) {
    const { timeoutMs = Number.POSITIVE_INFINITY, signal } = options;
    this.deps = deps;
    this.#deadlineMs = deps.monotonicMs() + timeoutMs;
    if (Number.isFinite(timeoutMs)) {
      this.#timer = deps.after(Math.max(0, timeoutMs), () => this.end(deadlineError()));
    }
    const abort = () => this.end(canceledError(signal?.reason));
    signal?.addEventListener("abort", abort);
    this.#detach = () => signal?.removeEventListener("abort", abort);
    if (signal?.aborted === true) abort();
  }

  /** The deadline on the monotonic clock of `deps`, or Infinity if there is none. */
  get deadlineMs(): number {
    return this.#deadlineMs;
  }

  /** A limit for a part of the call, which can end earlier. */
  within(timeoutMs?: number): CallLimit {
    const part = new CallLimit(this.deps, { timeoutMs });
    part.#deadlineMs = Math.min(part.#deadlineMs, this.#deadlineMs);
    part.#detach = this.onEnd((error) => part.end(error));
    return part;
  }

  /** Why the call is over; undefined while it runs. */
  get error(): ClientError | undefined {
    return this.#error;
  }

  /** Calls `run` once the limit is reached, at once if it already is. @returns a function to unsubscribe */
  onEnd(run: (error: ClientError) => void): () => void {
    if (this.#error !== undefined) {
      run(this.#error);
      return () => {};
    }
    this.#waiting.add(run);
    return () => this.#waiting.delete(run);
  }

  /** The result of `promise`, unless the limit is reached first. @throws {ClientError} */
  async race<T>(promise: Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      const unsubscribe = this.onEnd(reject);
      promise.then(resolve, reject).finally(unsubscribe);
    });
  }

  /** @throws {ClientError} if the limit is reached first */
  async pause(delayMs: number): Promise<void> {
    if (this.#error !== undefined) throw this.#error;
    if (delayMs <= 0) return;
    await new Promise<void>((resolve, reject) => {
      const timer = this.deps.after(delayMs, () => {
        unsubscribe();
        resolve();
      });
      const unsubscribe = this.onEnd((error) => {
        timer.cancel();
        reject(error);
      });
    });
  }

  end(error: ClientError): void {
    if (this.#error !== undefined) return;
    this.#error = error;
    this.release();
    const waiting = [...this.#waiting];
    this.#waiting.clear();
    for (const run of waiting) run(error);
  }

  /** Cancels the timer, and detaches from the signal or the parent limit. */
  release(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
    this.#detach();
  }
}
