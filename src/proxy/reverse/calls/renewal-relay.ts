import { callLimits } from "../limits.ts";
import type { Lane } from "../upstream/upstream.ts";
import type { CallDeps, CallStart } from "./call-deps.ts";
import { prefixBytes } from "./message-splitter.ts";
import { StreamRelay, type StreamTracker } from "./stream-relay.ts";

/**
 * Members respond to lease renewals in order, and renewals are idempotent: pending ones are resent to the next
 * member.
 */
class Renewals implements StreamTracker {
  #pending: Buffer[] = [];
  #isFollowed = true;
  heldBytes = 0;
  lane: Lane = "renewals";

  onClientMessage(bytes: Buffer, start: number, end: number): void {
    if (this.#pending.length >= callLimits.renewalsMax) this.#isFollowed = false;
    else {
      this.#pending.push(Buffer.from(bytes.subarray(start - prefixBytes, end)));
      this.heldBytes += callLimits.renewalBytes + prefixBytes + end - start;
    }
    if (this.#pending.length > callLimits.lightPendingMax) this.lane = "bulk";
  }

  onMemberMessage(): "pass" {
    const renewal = this.#pending.shift();
    if (renewal !== undefined) this.heldBytes -= callLimits.renewalBytes + renewal.length;
    return "pass";
  }

  missed(): void {
    this.#isFollowed = false;
  }

  rewind(): readonly Buffer[] {
    return [];
  }

  requestProgress(): undefined {}

  restore(): readonly Buffer[] | undefined {
    return this.#isFollowed ? [...this.#pending] : undefined;
  }
}

/** Relays a LeaseKeepAlive stream. */
export class RenewalRelay extends StreamRelay {
  constructor(start: CallStart, deps: CallDeps, isWhole: boolean) {
    super(start, deps, { follower: new Renewals(), isWhole });
  }
}
