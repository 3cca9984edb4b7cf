import type { Clock, Timer } from "../../../platform/base/index.ts";
import type { etcdserverpb } from "../../../wire/protobuf/index.ts";
import { streamLimits } from "../limits.ts";

/** Gets undefined if the member has not responded in time. Members delay or skip a response while a watch lags. */
type ProgressListener = (header: etcdserverpb.ResponseHeader | undefined) => void;

/** Sends one progress request at a time for all who want one. Each waits for a request that is sent after its own. */
export class ProgressRounds {
  readonly #clock: Clock;
  readonly #trySend: () => boolean;
  #running: { readonly listeners: readonly ProgressListener[]; readonly timer: Timer } | undefined;
  #next: ProgressListener[] | undefined;

  /** After `trySend` has returned false, call `resume` when it may succeed. */
  constructor(clock: Clock, trySend: () => boolean) {
    this.#clock = clock;
    this.#trySend = trySend;
  }

  request(listener?: ProgressListener): void {
    this.#next ??= [];
    if (listener !== undefined) this.#next.push(listener);
    this.resume();
  }

  resume(): void {
    if (this.#running !== undefined || this.#next === undefined || !this.#trySend()) return;
    const timer = this.#clock.after(streamLimits.progressRetryMs, () => this.finish(undefined));
    this.#running = { listeners: this.#next, timer };
    this.#next = undefined;
  }

  finish(header: etcdserverpb.ResponseHeader | undefined): void {
    this.#running?.timer.cancel();
    for (const listener of this.#running?.listeners ?? []) listener(header);
    this.#running = undefined;
    this.resume();
  }

  stop(): void {
    this.#running?.timer.cancel();
    this.#running = this.#next = undefined;
  }
}
