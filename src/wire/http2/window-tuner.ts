import type { MonotonicMs, Reservation, Timer } from "../../platform/base/index.ts";
import { defaultFrameBytes, initialWindowBytes } from "./frame.ts";
import type { Http2Stream } from "./stream.ts";

/** A window that limits the transfer grows by this factor in each round trip. */
const gain = 8;
/** grpc-go's largest window. */
const extraBytesMax = 16 << 20;
/** A longer delay is more likely the peer's work than the network. */
const roundTripMsMax = 300;
const reviewMs = 1_000;

interface TunerOptions {
  /** The call for which the stream is read. */
  readonly memory: Reservation;
  /** An upper bound, such as the delay of the response. @default the largest that is considered */
  readonly roundTripMs?: number;
}

/**
 * Makes the receive window of a stream follow the bandwidth-delay product. The bandwidth is the rate at which the
 * stream is consumed, so a slow reader keeps a small window. What exceeds the initial window is lent by the budget.
 */
export class WindowTuner {
  readonly #stream: Pick<Http2Stream, "consume" | "resizeWindow">;
  readonly #memory: Reservation;
  readonly #roundTripMs: number;
  #extraBytes = 0;
  /** The bytes consumed since `#roundStartMs`. */
  #roundBytes = 0;
  #roundStartMs: MonotonicMs;
  /** The largest window that a round has needed since the last review. */
  #neededBytes = 0;
  /** Exists while a part of the window is lent. */
  #review: { readonly timer: Timer; unsubscribe(): void } | undefined;

  constructor(
    stream: Pick<Http2Stream, "consume" | "resizeWindow">,
    { memory, roundTripMs = roundTripMsMax }: TunerOptions,
  ) {
    this.#stream = stream;
    this.#memory = memory;
    this.#roundTripMs = Math.min(Math.max(roundTripMs, 1), roundTripMsMax);
    this.#roundStartMs = memory.account.budget.clock.monotonicMs();
  }

  /** Replaces the stream's own `consume`. */
  consume(bytes: number): void {
    this.#stream.consume(bytes);
    this.#roundBytes += bytes;
    if (this.#roundBytes < defaultFrameBytes) return;
    const { budget } = this.#memory.account;
    const nowMs = budget.clock.monotonicMs();
    const rounds = Math.max(1, (nowMs - this.#roundStartMs) / this.#roundTripMs);
    const neededBytes = Math.min(extraBytesMax, Math.floor((gain * this.#roundBytes) / rounds) - initialWindowBytes);
    if (rounds > 1) [this.#roundBytes, this.#roundStartMs] = [0, nowMs];
    this.#neededBytes = Math.max(this.#neededBytes, neededBytes);
    this.#resize(Math.max(this.#extraBytes, neededBytes));
  }

  #resize(wantedBytes: number): void {
    const { budget } = this.#memory.account;
    const bytes = budget.lendWindow(this.#extraBytes, wantedBytes);
    if (bytes !== this.#extraBytes) this.#stream.resizeWindow(bytes - this.#extraBytes);
    this.#extraBytes = bytes;
    if (bytes === 0) return;
    this.#review ??= {
      timer: budget.clock.after(reviewMs, () => this.#shrinkTo(this.#neededBytes)),
      unsubscribe: this.#memory.onceClosed(() => this.#shrinkTo(0)),
    };
  }

  #shrinkTo(bytes: number): void {
    this.#review!.timer.cancel();
    this.#review!.unsubscribe();
    this.#review = undefined;
    this.#neededBytes = 0;
    this.#resize(Math.min(this.#extraBytes, bytes));
  }
}
