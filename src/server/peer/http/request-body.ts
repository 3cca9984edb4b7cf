import type { Readable } from "node:stream";
import type { Clock, MonotonicMs, Timer } from "../../../platform/base/index.ts";
import { bodyChunksHeldMax, snapshotSilenceMaxMs } from "../limits.ts";

type End = { readonly error: Error | undefined };

/**
 * The chunks of a large body as they arrive; a few are held until they are read. Rejects if the sender closes it early,
 * or is silent while the next chunk is awaited. If the reader stops early, the connection stays open for a response.
 */
export class RequestBody implements AsyncIterableIterator<Buffer, void> {
  readonly #request: Readable;
  readonly #watchdog: Watchdog;
  readonly #held: Buffer[] = [];
  #end: End | undefined;
  /** Bytes read and not put back. */
  bytes = 0;
  #waiting: PromiseWithResolvers<void> | undefined;

  /** @param request - the body of an HTTP request */
  constructor(request: Readable, clock: Clock) {
    this.#request = request;
    this.#watchdog = new Watchdog(clock, snapshotSilenceMaxMs, () => {
      request.destroy(new Error(`the sender was silent for ${snapshotSilenceMaxMs} ms`));
    });
    request.on("data", this.#take);
    request.on("error", (error) => this.#ended(error));
    request.on("end", () => this.#ended(undefined));
    // A body closed before its end is incomplete, even if all of it had arrived: what has not been read yet is lost.
    request.on("close", () => this.#ended(new Error("the sender aborted the snapshot")));
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  /** The bytes put back are read before any buffered chunks. */
  putBack(bytes: Buffer): void {
    this.bytes -= bytes.length;
    if (bytes.length > 0) this.#held.unshift(bytes);
  }

  async next(): Promise<IteratorResult<Buffer, void>> {
    for (;;) {
      const value = this.#held.shift();
      if (value !== undefined) {
        this.bytes += value.length;
        if (this.#held.length === 0) this.#request.resume();
        return { done: false, value };
      }
      if (this.#end?.error !== undefined) throw this.#end.error;
      if (this.#end !== undefined) return { done: true, value: undefined };
      this.#waiting = Promise.withResolvers();
      this.#watchdog.restart(snapshotSilenceMaxMs);
      await this.#waiting.promise;
    }
  }

  async return(): Promise<IteratorResult<Buffer, void>> {
    this.#request.off("data", this.#take);
    this.#request.pause();
    this.#watchdog.stop();
    this.#end ??= { error: undefined };
    this.#held.length = 0;
    return { done: true, value: undefined };
  }

  readonly #take = (chunk: Buffer): void => {
    this.#held.push(chunk);
    if (this.#held.length >= bodyChunksHeldMax) this.#request.pause();
    this.#wake();
  };

  #ended(error: Error | undefined): void {
    this.#end ??= { error };
    this.#wake();
  }

  #wake(): void {
    this.#watchdog.stop();
    this.#waiting?.resolve();
    this.#waiting = undefined;
  }
}

/** Calls `onSilence` after a period of inactivity. Uses a single timer, however frequent the activity. */
export class Watchdog {
  readonly #clock: Clock;
  readonly #onSilence: () => void;
  #limitMs: number;
  #movedMs: MonotonicMs;
  #timer: Timer;

  constructor(clock: Clock, limitMs: number, onSilence: () => void) {
    this.#clock = clock;
    this.#onSilence = onSilence;
    this.#limitMs = limitMs;
    this.#movedMs = clock.monotonicMs();
    this.#timer = this.#wait(limitMs);
  }

  moved(): void {
    this.#movedMs = this.#clock.monotonicMs();
  }

  /** Restarts the watchdog with a new idle timeout. */
  restart(limitMs: number): void {
    this.#timer.cancel();
    this.#limitMs = limitMs;
    this.moved();
    this.#timer = this.#wait(limitMs);
  }

  stop(): void {
    this.#timer.cancel();
  }

  #wait(waitMs: number): Timer {
    return this.#clock.after(waitMs, () => {
      const leftMs = this.#movedMs + this.#limitMs - this.#clock.monotonicMs();
      if (leftMs <= 0) this.#onSilence();
      else this.#timer = this.#wait(leftMs);
    });
  }
}
