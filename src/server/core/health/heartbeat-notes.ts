// What members tell each other in fields that raft leaves 0. Upstream ignores these fields.
//
//   message         logTerm                               rejectHint
//   heartbeat       the number of the leader's tick       milliseconds until a stall may cause the next transfer
//   timeoutNow      the same                              the same
//   heartbeatResp   the last such number that arrived     the follower's longest recent delay, in milliseconds
import type { Clock, MonotonicMs } from "../../../platform/base/index.ts";
import { type Message, MessageType, type ReceivedMessage } from "../../../raft/index.ts";

interface NotesDeps {
  readonly raft: { readonly term: number };
  readonly clock: Clock;
  /** See `StallDetector.delayMs`. */
  ownDelayMs(): number;
  onReport(): void;
}

export interface DelayReport {
  /** The follower has measured the delay after this tick of the leader. */
  readonly tick: number;
  readonly delayMs: number;
}

export class HeartbeatNotes {
  /** No member transfers leadership for a blocked event loop before this time. */
  pausedUntilMs: MonotonicMs = 0;
  /** Counts this member's ticks, from 1. */
  tick = 1;
  readonly #deps: NotesDeps;
  readonly #leader = { term: 0, tick: 0 };
  readonly #reports = new Map<bigint, DelayReport>();

  constructor(deps: NotesDeps) {
    this.#deps = deps;
  }

  /** Whether the leader of this term sends notes, and so also accepts renewals on the raft stream. */
  get hasCapableLeader(): boolean {
    return this.#leader.term === this.#deps.raft.term && this.#leader.tick > 0;
  }

  /** Undefined for a member that sends no notes, or has not responded yet. */
  findReport(id: bigint): DelayReport | undefined {
    return this.#reports.get(id);
  }

  /** Call this when the members change, so that the reports of removed ones are freed. */
  forgetReports(): void {
    this.#reports.clear();
  }

  readonly add = (message: Message): Message => {
    const { type, term } = message;
    if (type === MessageType.heartbeat || type === MessageType.timeoutNow) {
      const rejectHint = Math.max(0, Math.ceil(this.pausedUntilMs - this.#deps.clock.monotonicMs()));
      return { ...message, logTerm: this.tick, rejectHint };
    }
    if (type !== MessageType.heartbeatResp || term !== this.#leader.term || this.#leader.tick === 0) return message;
    return { ...message, logTerm: this.#leader.tick, rejectHint: Math.ceil(this.#deps.ownDelayMs()) };
  };

  /** Call this before raft gets the message. */
  read({ type, from, term, logTerm: tick, rejectHint }: ReceivedMessage): void {
    const { raft, clock, onReport } = this.#deps;
    if (term < raft.term) return;
    if (type === MessageType.heartbeat || type === MessageType.timeoutNow) {
      this.#leader.term = term;
      this.#leader.tick = tick;
      if (rejectHint > 0) this.pausedUntilMs = clock.monotonicMs() + rejectHint;
    } else if (type === MessageType.heartbeatResp) {
      if (tick === 0) this.#reports.delete(from);
      else this.#reports.set(from, { tick, delayMs: rejectHint });
      onReport();
    }
  }
}
