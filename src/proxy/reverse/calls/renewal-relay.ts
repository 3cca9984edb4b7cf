import { callLimits } from "../limits.ts";
import type { CallDeps, CallStart } from "./call-deps.ts";
import { prefixBytes } from "./message-splitter.ts";
import { type StreamFollower, StreamRelay } from "./stream-relay.ts";

/**
 * Members respond to lease renewals in order, and renewals are idempotent: pending ones are resent to the next
 * member.
 */
class Renewals implements StreamFollower {
  #unanswered: Buffer[] = [];
  #isFollowed = true;

  asked(bytes: Buffer, start: number, end: number): void {
    if (this.#unanswered.length >= callLimits.renewalsMax) this.#isFollowed = false;
    else this.#unanswered.push(Buffer.from(bytes.subarray(start - prefixBytes, end)));
  }

  answered(): "pass" {
    this.#unanswered.shift();
    return "pass";
  }

  missed(): void {
    this.#isFollowed = false;
  }

  askProgress(): undefined {}

  restore(): readonly Buffer[] | undefined {
    return this.#isFollowed ? [...this.#unanswered] : undefined;
  }
}

/** LeaseKeepAlive. */
export class RenewalRelay extends StreamRelay {
  constructor(start: CallStart, deps: CallDeps, isWhole: boolean) {
    super(start, deps, { follower: new Renewals(), isWhole });
  }
}
