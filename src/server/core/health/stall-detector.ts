import type { Clock, Logger, MonotonicMs } from "../../../platform/base/index.ts";

/** What a leader's health depends on, and how it can transfer leadership. */
interface StallDetectorDeps {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly electionTimeoutMs: number;
  readonly isLeader: boolean;
  /** When the WAL write in progress began; undefined if there is none. */
  readonly writingSinceMs: MonotonicMs | undefined;
  /** See `RaftNode.isOvertaken`. */
  readonly isOvertaken: boolean;
  readonly unwrittenBytes: number;
  /** Why writes cannot be persisted right now: a full disk. */
  readonly diskFault: string | undefined;
  /** The voter that should lead instead; undefined while no other one could. */
  readonly successor: bigint | undefined;
  transferLeadership(to: bigint): void;
  /** Counts a started leadership transfer in the metrics. */
  steppedAside(cause: Cause): void;
}

type Cause = "disk" | "event-loop";

type State =
  | { readonly kind: "well" }
  /** `lastSeenMs`: when the symptom was seen last. */
  | { readonly kind: "stalled"; readonly cause: Cause; readonly symptom: string; readonly lastSeenMs: MonotonicMs };

/** The member has recovered once no symptom was seen for this long. */
export const recoveryMs = 10_000;
/** The minimum time between two transfers. It doubles with each transfer, as the other members may be just as slow. */
export const pauseMinMs = 30_000;
const pauseMaxMs = 600_000;
/**
 * Even a healthy disk may be slow with more unwritten bytes than this. The leader then waits `heavyWriteTimeouts`
 * election timeouts for the write before it transfers leadership.
 */
const heavyWriteBytes = 2 * 1024 * 1024;
const heavyWriteTimeouts = 3;

/**
 * Detects a member that is too slow: its disk delays a write, or its event loop was blocked, for half an election
 * timeout. A leader in that state transfers leadership before its followers time out, and logs it; once the symptom is
 * gone it is a candidate like any other.
 */
export class StallDetector {
  readonly #deps: StallDetectorDeps;
  readonly #stallMs: number;
  #state: State = { kind: "well" };
  #dueMs: MonotonicMs | undefined;
  #wasDiskFull = false;
  #pauseMs = pauseMinMs;
  #isOverloaded = (): boolean => false;
  #transferredMs: MonotonicMs | undefined;

  constructor(deps: StallDetectorDeps) {
    this.#deps = deps;
    this.#stallMs = deps.electionTimeoutMs / 2;
  }

  /** While clients overload the member, a blocked event loop is no reason to transfer the leadership. */
  observeLoad(isOverloaded: () => boolean): void {
    this.#isOverloaded = isOverloaded;
  }

  /** What is wrong with this member; undefined for a healthy one. */
  get fault(): string | undefined {
    return this.#state.kind === "stalled" ? this.#state.symptom : undefined;
  }

  /**
   * Call this at every tick.
   * @param nextInMs - the expected time until the next call. Any further delay counts as a blocked event loop.
   */
  check(nextInMs: number): void {
    const nowMs = this.#deps.clock.monotonicMs();
    const lateMs = this.#dueMs === undefined ? 0 : nowMs - this.#dueMs;
    this.#dueMs = nowMs + nextInMs;
    const isDiskFull = this.#deps.diskFault !== undefined;
    // A leader with a full disk stops all writes, so an earlier transfer must not delay this one.
    if (isDiskFull && !this.#wasDiskFull) this.#transferredMs = undefined;
    this.#wasDiskFull = isDiskFull;
    const found = this.#detect(nowMs, lateMs);
    if (found !== undefined) this.#markStalled({ ...found, lastSeenMs: nowMs });
    else this.#recover(nowMs);
    if (this.#state.kind === "stalled") this.#transferLeadership(nowMs, this.#state);
  }

  #detect(nowMs: MonotonicMs, lateMs: number): { readonly cause: Cause; readonly symptom: string } | undefined {
    const { diskFault, writingSinceMs } = this.#deps;
    if (diskFault !== undefined) return { cause: "disk", symptom: diskFault };
    const writingMs = writingSinceMs === undefined ? 0 : nowMs - writingSinceMs;
    if (writingMs >= this.#stallMs) {
      return { cause: "disk", symptom: `a WAL write has been pending for ${Math.round(writingMs)} ms` };
    }
    if (lateMs < this.#stallMs) return undefined;
    return { cause: "event-loop", symptom: `the event loop was blocked for ${Math.round(lateMs)} ms` };
  }

  #markStalled(found: Omit<State & { kind: "stalled" }, "kind">): void {
    if (this.#state.kind === "well") {
      this.#deps.logger.warn("member is too slow to lead", {
        cause: found.cause,
        symptom: found.symptom,
        "limit-ms": this.#stallMs,
      });
    }
    this.#state = { kind: "stalled", ...found };
  }

  #recover(nowMs: MonotonicMs): void {
    if (this.#state.kind === "well" || nowMs - this.#state.lastSeenMs < recoveryMs) return;
    this.#deps.logger.info("member is fast enough to lead again", { after: this.#state.cause });
    this.#state = { kind: "well" };
  }

  #transferLeadership(nowMs: MonotonicMs, { cause, symptom, lastSeenMs }: State & { kind: "stalled" }): void {
    const { isLeader, successor, logger } = this.#deps;
    // Act only on a current symptom. Earlier ones were handled when they were seen.
    if (!isLeader || lastSeenMs !== nowMs || successor === undefined) return;
    if (this.#isDueToLoad(nowMs, cause) || !this.#mayTransfer(nowMs)) return;
    logger.warn("slow leader is transferring leadership", { cause, symptom, to: successor.toString(16) });
    this.#deps.steppedAside(cause);
    this.#deps.transferLeadership(successor);
  }

  /** Whether the load explains the symptom, so that another leader would be no faster. */
  #isDueToLoad(nowMs: MonotonicMs, cause: Cause): boolean {
    const deps = this.#deps;
    if (cause === "event-loop") return this.#isOverloaded();
    if (deps.diskFault !== undefined) return false;
    if (!deps.isOvertaken) return true;
    if (nowMs - deps.writingSinceMs! >= heavyWriteTimeouts * deps.electionTimeoutMs) return false;
    return this.#isOverloaded() || deps.unwrittenBytes > heavyWriteBytes;
  }

  #mayTransfer(nowMs: MonotonicMs): boolean {
    const sinceMs = this.#transferredMs === undefined ? pauseMaxMs * 2 : nowMs - this.#transferredMs;
    if (sinceMs < this.#pauseMs) return false;
    // The backoff resets after twice the pause without a transfer.
    const isFirst = sinceMs >= 2 * this.#pauseMs;
    this.#pauseMs = isFirst ? pauseMinMs : Math.min(pauseMaxMs, this.#pauseMs * 2);
    this.#transferredMs = nowMs;
    return true;
  }
}
