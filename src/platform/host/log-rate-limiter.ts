import type { Clock } from "../base/index.ts";

/** Subjects (a peer, a client address) remembered at a time; the oldest is forgotten first. */
const subjectsMax = 256;

interface Subject {
  readonly lastMs: number;
  readonly held: number;
}

/**
 * For a warning that may occur thousands of times a second: it is logged once, then once per interval with the number
 * of suppressed ones. The caller logs only what is admitted:
 *
 *     const held = limiter.admit(peerId);
 *     if (held !== undefined) log.warn("dropped a raft message", { to: peerId, "held-back": held });
 */
export class LogRateLimiter {
  readonly #clock: Clock;
  readonly #intervalMs: number;
  readonly #subjects = new Map<string, Subject>();

  constructor(clock: Clock, intervalMs = 10_000) {
    this.#clock = clock;
    this.#intervalMs = intervalMs;
  }

  /**
   * Returns undefined if this warning must be suppressed. Otherwise it returns how many warnings about the subject were
   * suppressed since the last one that was logged.
   */
  admit(subject: string): number | undefined {
    const nowMs = this.#clock.monotonicMs();
    const known = this.#subjects.get(subject);
    if (known !== undefined && nowMs - known.lastMs < this.#intervalMs) {
      this.#subjects.set(subject, { lastMs: known.lastMs, held: known.held + 1 });
      return undefined;
    }
    this.#subjects.delete(subject);
    if (this.#subjects.size >= subjectsMax) this.#forgetOldest();
    this.#subjects.set(subject, { lastMs: nowMs, held: 0 });
    return known?.held ?? 0;
  }

  #forgetOldest(): void {
    for (const subject of this.#subjects.keys()) {
      this.#subjects.delete(subject);
      return;
    }
  }
}
