import type { Clock, Logger, MonotonicMs } from "../../../platform/base/index.ts";
import type { HeartbeatNotes } from "./heartbeat-notes.ts";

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
  hasCommittedEntries(id: bigint): boolean;
  readonly unwrittenBytes: number;
  /** Why writes cannot be persisted right now: a full disk. */
  readonly diskFault: string | undefined;
  /** The voter that should lead instead; undefined while no other one could. */
  findSuccessor(isFit: (id: bigint) => boolean): bigint | undefined;
  readonly notes: Pick<HeartbeatNotes, "findReport" | "pausedUntilMs" | "tick">;
  transferLeadership(to: bigint): void;
  /** Counts a started leadership transfer in the metrics. */
  steppedAside(cause: Cause): void;
}

type Cause = "disk" | "event-loop";

interface Symptom {
  readonly cause: Cause;
  readonly symptom: string;
  readonly delayMs: number;
}

type State =
  | { readonly kind: "well" }
  /** `lastSeenMs`: when the symptom was seen last. */
  | { readonly kind: "stalled"; readonly cause: Cause; readonly symptom: string; readonly lastSeenMs: MonotonicMs };

/** The member has recovered once no symptom was seen for this long. */
export const recoveryMs = 10_000;
/**
 * The minimum time between a member's transfers, which doubles each time. A blocked event loop also waits this long
 * after any other member's transfer.
 */
export const pauseMinMs = 30_000;
const pauseMaxMs = 600_000;
/**
 * Even a healthy disk may be slow with more unwritten bytes than this. The leader then waits `heavyWriteTimeouts`
 * election timeouts for the write before it transfers leadership.
 */
const heavyWriteBytes = 2 * 1024 * 1024;
const heavyWriteTimeouts = 3;
/** A disk has hung if a slow write stays pending this many election timeouts while the others commit without it. */
const hungTimeouts = 3;
/** A full disk counts as this delay. */
const fullDiskDelayMs = 2 ** 40;
/** A follower whose last report is older than this may have stalled since. */
const reportTicksMax = 10;

/**
 * Detects a member that is too slow: its disk delays a write, or its event loop was blocked, for half an election
 * timeout. A leader in that state transfers leadership before its followers time out, if one of them does better
 * (decision 0016). Once the symptom is gone, it is a candidate like any other.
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
  /** The longest delays in this period of `recoveryMs` and in the one before. */
  #delays = { period: 0, currentMs: 0, formerMs: 0 };
  /** Reports from before this tick do not show whether a follower was blocked together with this member. */
  #blocked = { tick: 0, atMs: Number.NEGATIVE_INFINITY };
  /** The write that the other members have overtaken, and since when. */
  #overtaken: { readonly writingSinceMs: MonotonicMs; readonly sinceMs: MonotonicMs } | undefined;
  /** A transfer that waits for the followers' reports. */
  #wanted: (Symptom & { readonly untilMs: MonotonicMs }) | undefined;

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

  /** The longest delay of a tick or a WAL write in the last 10 to 20 seconds, including one that is overdue now. */
  get delayMs(): number {
    const { clock, diskFault } = this.#deps;
    if (diskFault !== undefined) return fullDiskDelayMs;
    return Math.max(this.#delays.currentMs, this.#delays.formerMs, this.#overdueMs(clock.monotonicMs()));
  }

  #overdueMs(nowMs: MonotonicMs): number {
    return nowMs - Math.min(this.#dueMs ?? nowMs, this.#deps.writingSinceMs ?? nowMs);
  }

  #recordDelay(nowMs: MonotonicMs, lateMs: number): void {
    const period = Math.floor(nowMs / recoveryMs);
    if (period !== this.#delays.period) this.#delays = { period, currentMs: 0, formerMs: this.#delays.currentMs };
    this.#delays.currentMs = Math.max(this.#delays.currentMs, this.#overdueMs(nowMs));
    if (lateMs < this.#stallMs / 2) return;
    // In a series of blocks, every report arrives after the next block, so only the first one makes reports outdated.
    const isSeries = nowMs - lateMs - this.#blocked.atMs < this.#stallMs;
    this.#blocked = { tick: isSeries ? this.#blocked.tick : this.#deps.notes.tick, atMs: nowMs };
  }

  /**
   * Call this at every tick.
   * @param nextInMs - the expected time until the next call. Any further delay counts as a blocked event loop.
   */
  check(nextInMs: number): void {
    const nowMs = this.#deps.clock.monotonicMs();
    const lateMs = this.#dueMs === undefined ? 0 : nowMs - this.#dueMs;
    this.#recordDelay(nowMs, lateMs);
    this.#dueMs = nowMs + nextInMs;
    const isDiskFull = this.#deps.diskFault !== undefined;
    // A leader with a full disk stops all writes, so an earlier transfer must not delay this one.
    if (isDiskFull && !this.#wasDiskFull) this.#transferredMs = undefined;
    this.#wasDiskFull = isDiskFull;
    const found = this.#detect(nowMs, lateMs);
    if (found !== undefined) this.#markStalled({ ...found, lastSeenMs: nowMs });
    else this.#recover(nowMs);
    if (found !== undefined && !this.#isDueToLoad(nowMs, found.cause)) {
      // A slow disk is seen again at the next tick, but a block is over when it is seen.
      this.#wanted = { ...found, untilMs: nowMs + (found.cause === "disk" ? nextInMs : this.#deps.electionTimeoutMs) };
    }
    if (found !== undefined && this.#hasHung(nowMs)) this.#replaceHungLeader(found);
    else this.tryTransfer();
  }

  #hasHung(nowMs: MonotonicMs): boolean {
    const { isLeader, isOvertaken, writingSinceMs, electionTimeoutMs } = this.#deps;
    if (!isLeader || !isOvertaken || writingSinceMs === undefined) return false;
    if (this.#overtaken?.writingSinceMs !== writingSinceMs) this.#overtaken = { writingSinceMs, sinceMs: nowMs };
    return nowMs - this.#overtaken.sinceMs >= hungTimeouts * electionTimeoutMs;
  }

  /** Any voter that still stores entries does better, whatever its delays were. No pause applies. */
  #replaceHungLeader(symptom: Symptom): void {
    const successor = this.#deps.findSuccessor((id) => this.#deps.hasCommittedEntries(id));
    if (successor === undefined) return;
    // A transfer blocks proposals, so one that fails is repeated only after the same time again.
    this.#overtaken = undefined;
    this.#transfer(successor, symptom);
  }

  #detect(nowMs: MonotonicMs, lateMs: number): Symptom | undefined {
    const { diskFault, writingSinceMs } = this.#deps;
    if (diskFault !== undefined) return { cause: "disk", symptom: diskFault, delayMs: fullDiskDelayMs };
    const writingMs = writingSinceMs === undefined ? 0 : nowMs - writingSinceMs;
    if (writingMs >= this.#stallMs) {
      return {
        cause: "disk",
        symptom: `a WAL write has been pending for ${Math.round(writingMs)} ms`,
        delayMs: writingMs,
      };
    }
    if (lateMs < this.#stallMs) return undefined;
    return { cause: "event-loop", symptom: `the event loop was blocked for ${Math.round(lateMs)} ms`, delayMs: lateMs };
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

  /** Call this also when a follower's report arrives. */
  tryTransfer(): void {
    const wanted = this.#wanted;
    if (wanted === undefined) return;
    const { clock, isLeader, findSuccessor } = this.#deps;
    const nowMs = clock.monotonicMs();
    if (!isLeader || nowMs >= wanted.untilMs) this.#wanted = undefined;
    const successor = this.#wanted && findSuccessor((id) => this.#doesBetter(id, wanted));
    if (successor !== undefined && this.#mayTransfer(nowMs, wanted.cause)) this.#transfer(successor, wanted);
  }

  #transfer(successor: bigint, { cause, symptom }: Symptom): void {
    const { logger } = this.#deps;
    this.#wanted = undefined;
    logger.warn("slow leader is transferring leadership", { cause, symptom, to: successor.toString(16) });
    this.#deps.steppedAside(cause);
    this.#deps.transferLeadership(successor);
  }

  #doesBetter(id: bigint, { cause, delayMs }: Symptom): boolean {
    const { notes } = this.#deps;
    const report = notes.findReport(id);
    // Upstream members do not report. A slow write counts only if they have committed without it.
    if (report === undefined) return cause === "disk";
    return report.tick >= Math.max(this.#blocked.tick, notes.tick - reportTicksMax) && report.delayMs < delayMs / 2;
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

  #mayTransfer(nowMs: MonotonicMs, cause: Cause): boolean {
    const sinceMs = this.#transferredMs === undefined ? pauseMaxMs * 2 : nowMs - this.#transferredMs;
    const { notes } = this.#deps;
    if (sinceMs < this.#pauseMs || (cause === "event-loop" && nowMs < notes.pausedUntilMs)) return false;
    notes.pausedUntilMs = nowMs + pauseMinMs;
    // The backoff resets after twice the pause without a transfer.
    const isFirst = sinceMs >= 2 * this.#pauseMs;
    this.#pauseMs = isFirst ? pauseMinMs : Math.min(pauseMaxMs, this.#pauseMs * 2);
    this.#transferredMs = nowMs;
    return true;
  }
}
