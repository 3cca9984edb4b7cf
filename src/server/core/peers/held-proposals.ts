import type { Clock, MonotonicMs } from "../../../platform/base/index.ts";
import type { ReceivedMessage } from "../../../raft/index.ts";
import { heldProposalBytesMax, heldProposalMaxMs } from "../options/limits.ts";

interface Held {
  readonly message: ReceivedMessage;
  readonly bytes: number;
  readonly untilMs: MonotonicMs;
}

/**
 * Buffers proposals that other members forward while there is no leader, or while leadership is being transferred. Raft
 * would drop them silently, and their clients would wait until the timeout. They are in no log yet, so passing them on
 * later cannot execute them twice.
 */
export class HeldProposals {
  readonly #clock: Clock;
  #held: Held[] = [];
  #bytes = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  get isEmpty(): boolean {
    return this.#held.length === 0;
  }

  /** Buffers the message, or drops it if that would exceed `heldProposalBytesMax`. */
  hold(message: ReceivedMessage): void {
    let bytes = 0;
    for (const { data } of message.entries) bytes += data?.length ?? 0;
    if (this.#bytes + bytes > heldProposalBytesMax) return;
    this.#bytes += bytes;
    this.#held.push({ message, bytes, untilMs: this.#clock.monotonicMs() + heldProposalMaxMs });
  }

  /** Empties the buffer and returns its messages in order of arrival, except those older than `heldProposalMaxMs`. */
  take(): readonly ReceivedMessage[] {
    const nowMs = this.#clock.monotonicMs();
    const inTime = this.#held.filter(({ untilMs }) => untilMs > nowMs);
    this.#held = [];
    this.#bytes = 0;
    return inTime.map(({ message }) => message);
  }
}
