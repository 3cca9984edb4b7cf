import type { Clock, MonotonicMs } from "../../../platform/base/index.ts";
import type { ReceivedMessage } from "../../../raft/index.ts";
import { heldProposalBytesMax, heldProposalMaxMs } from "../options/limits.ts";

interface Held {
  readonly message: ReceivedMessage;
  readonly bytes: number;
  readonly untilMs: MonotonicMs;
}

/**
 * Requests forwarded by other members while no leader can accept them: this leader is transferring leadership, or there
 * is none. The sender cannot know this, so its client would wait until the timeout. They are in no log yet; forwarding
 * them once there is a leader does not repeat them, only delays them.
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

  /** Dropped if there is no room. */
  hold(message: ReceivedMessage): void {
    let bytes = 0;
    for (const { data } of message.entries) bytes += data?.length ?? 0;
    if (this.#bytes + bytes > heldProposalBytesMax) return;
    this.#bytes += bytes;
    this.#held.push({ message, bytes, untilMs: this.#clock.monotonicMs() + heldProposalMaxMs });
  }

  /** In order of arrival; without those that nobody waits for any more. */
  take(): readonly ReceivedMessage[] {
    const nowMs = this.#clock.monotonicMs();
    const inTime = this.#held.filter(({ untilMs }) => untilMs > nowMs);
    this.#held = [];
    this.#bytes = 0;
    return inTime.map(({ message }) => message);
  }
}
