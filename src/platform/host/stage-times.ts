// Finds out where slow requests spend their time. Requests share stages (one WAL fsync serves all that arrived
// meanwhile), so each stage records when it was slow, and a slow request is compared with these records.

/**
 * The stages in which a request can be delayed:
 * - queue: the event loop was busy with other work.
 * - raft: the member waited for a quorum or for the leader.
 * - fsync: the WAL was being written.
 * - apply: log entries were being applied.
 * - read: pages were being read.
 * - send: the client did not read its response.
 */
export type Stage = "queue" | "raft" | "fsync" | "apply" | "read" | "send";

type NotedStage = Exclude<Stage, "raft" | "send">;

interface Span {
  readonly stage: NotedStage;
  readonly startMs: number;
  readonly endMs: number;
}

/** Maximum number of spans kept; the oldest is dropped first. */
const spansMax = 256;
/** Shorter spans are not recorded, because they do not make a request slow. */
const spanMsMin = 5;

/**
 * Event loop stalls are measured by how late a timer fires, and this is the timer's longest interval. Raft's ticker is
 * used if it is frequent enough, because a second timer would wake an idle member twice as often.
 */
export const stallCheckMsMax = 100;

export class StageTimes {
  readonly #spans: Span[] = [];
  #next = 0;

  /** Records that a stage was busy for this long, up to `endMs` of the monotonic clock. */
  took(stage: NotedStage, durationMs: number, endMs: number): void {
    if (durationMs < spanMsMin) return;
    this.#spans[this.#next] = { stage, startMs: endMs - durationMs, endMs };
    this.#next = (this.#next + 1) % spansMax;
  }

  /**
   * Finds the stage that took most of an interval. Time that no span covers is attributed to "raft".
   * @returns the stage, and how long it was busy within the interval
   */
  slowest(startMs: number, endMs: number): { readonly stage: Stage; readonly ms: number } {
    const taken: Record<NotedStage, number> = { queue: 0, fsync: 0, apply: 0, read: 0 };
    for (const span of this.#spans) {
      const ms = Math.min(span.endMs, endMs) - Math.max(span.startMs, startMs);
      if (ms > 0) taken[span.stage] += ms;
    }
    // Applying and reading also block the event loop: only the rest counts as queueing.
    taken.queue = Math.max(0, taken.queue - taken.apply - taken.read);
    const total = endMs - startMs;
    const noted = taken.queue + taken.fsync + taken.apply + taken.read;
    let found: { stage: Stage; ms: number } = { stage: "raft", ms: Math.max(0, total - noted) };
    for (const [stage, ms] of Object.entries(taken) as [NotedStage, number][]) {
      if (ms > found.ms) found = { stage, ms: Math.min(ms, total) };
    }
    return found;
  }
}
