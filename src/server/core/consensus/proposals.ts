import {
  afterAbout,
  type Clock,
  type EtcdError,
  etcdError,
  type MonotonicMs,
  type Timer,
  TransientMap,
} from "../../../platform/base/index.ts";
import type { RaftNode } from "../../../raft/index.ts";
import { leaderlessRequestsMax, pendingProposalBytesMax, pendingProposalsMax } from "../options/limits.ts";

/** A pending request from one of this member's clients. */
export interface Proposal {
  /** The request id, which is unique in the cluster. It is stored in the entry to identify a forwarded proposal. */
  readonly id: bigint;
  /** Data of the entry. */
  readonly data: Buffer;
  /** If true, the proposal is valid only while this member leads, and must not be forwarded. */
  readonly asLeader: boolean;
  readonly startedMs: MonotonicMs;
  readonly deadlineMs: MonotonicMs;
  propose(raft: RaftNode): ReturnType<RaftNode["propose"]>;
  resolve(result: unknown): void;
  reject(error: unknown): void;
}

interface Logged {
  readonly term: number;
  readonly proposal: Proposal;
}

interface ProposalsOptions {
  readonly clock: Clock;
  /** Creates the error for a request that began at `startedMs` and has timed out. */
  timeoutError(startedMs: MonotonicMs): EtcdError;
  /** Called when a different entry was committed at the proposal's index. It is then safe to propose it again. */
  lost(proposal: Proposal): void;
}

/** Interval for checking deadlines; a proposal may wait this much longer than its deadline. */
const deadlineCheckMs = 250;

/**
 * Requests that wait for their entry to be applied here.
 *
 * A leader knows index and term of the entry when it accepts a proposal, and no other entry can ever have both (raft
 * paper 5.3, log matching). A proposal sent to the leader is identified by its request id; this member cannot know
 * whether it arrived, or is in some log.
 */
export class Proposals {
  readonly #options: ProposalsOptions;
  readonly #byIndex = new TransientMap<number, Logged>();
  readonly #byId = new TransientMap<bigint, Proposal>();
  /** Proposals forwarded to the leader of `term`, which has since been lost. */
  #orphans: { readonly term: number; readonly proposals: ReadonlySet<Proposal> } | undefined;
  /** Proposals that no leader has accepted or been sent yet. */
  #leaderless = new Set<Proposal>();
  /** Forwarded proposals that began up to this time are overdue: see `connectionLost`. */
  #lostUntilMs: MonotonicMs = Number.NEGATIVE_INFINITY;
  #bytes = 0;
  #failed = 0;
  #timer: Timer | undefined;

  constructor(options: ProposalsOptions) {
    this.#options = options;
  }

  get count(): number {
    return this.#byIndex.size + this.#byId.size + this.#leaderless.size;
  }

  /** Number of proposals that never got a result. */
  get failed(): number {
    return this.#failed;
  }

  /** Whether another request of this size may wait. */
  hasRoomFor(bytes: number): boolean {
    return this.count < pendingProposalsMax && this.#bytes + bytes <= pendingProposalBytesMax;
  }

  /** The proposal has become this leader's entry at `index`. */
  logged(proposal: Proposal, { index, term }: { readonly index: number; readonly term: number }): void {
    // An index is reused only after the entries from there on were removed from the log.
    const former = this.#byIndex.get(index);
    if (former !== undefined) this.#moveToIds(index, former.proposal);
    this.#byIndex.add(index, { term, proposal });
    this.#add(proposal);
  }

  /** The proposal was sent to the leader. */
  forwarded(proposal: Proposal): void {
    this.#byId.add(proposal.id, proposal);
    this.#add(proposal);
  }

  /** No leader could accept the proposal yet. */
  leaderless(proposal: Proposal): void {
    if (this.#leaderless.size >= leaderlessRequestsMax) {
      proposal.reject(etcdError("RequestTooManyRequests"));
      return;
    }
    this.#leaderless.add(proposal);
    this.#add(proposal);
  }

  /** The proposals that waited for a leader, to be proposed again. */
  takeLeaderless(): Iterable<Proposal> {
    const waiting = this.#leaderless;
    this.#leaderless = new Set();
    for (const proposal of waiting) this.#bytes -= proposal.data.length;
    return waiting;
  }

  /**
   * Removes and returns the proposal that this member logged as `entry`. The caller must settle it. A proposal with the
   * same index but another term was overwritten, and is reported as lost.
   */
  take(entry: { readonly index: number; readonly term: number }): Proposal | undefined {
    const logged = this.#byIndex.get(entry.index);
    if (logged === undefined) return undefined;
    this.#byIndex.delete(entry.index);
    this.#bytes -= logged.proposal.data.length;
    if (logged.term === entry.term) return logged.proposal;
    this.#options.lost(logged.proposal);
    return undefined;
  }

  /** Whether any forwarded proposals are pending. They are identified by id. */
  get hasForwarded(): boolean {
    return this.#byId.size > 0;
  }

  /** The proposal with this id that was sent to a leader; the caller must settle it. */
  takeForwarded(id: bigint): Proposal | undefined {
    const proposal = this.#byId.get(id);
    if (proposal === undefined) return undefined;
    this.#byId.delete(id);
    this.#bytes -= proposal.data.length;
    return proposal;
  }

  /** Remembers the proposals that were forwarded to the lost leader of `term`, so that `appliedTerm` can fail them. */
  leaderGone(term: number): void {
    if (this.#byId.size > 0) this.#orphans = { term, proposals: new Set(this.#byId.values()) };
  }

  /**
   * Called when an entry of `term` has been applied, and with it all surviving entries of earlier terms. A proposal
   * that was forwarded to an earlier leader and still waits is unlikely to complete, so it fails before its deadline.
   * It is not proposed again, because its outcome is unknown.
   */
  appliedTerm(term: number): void {
    const orphans = this.#orphans;
    if (orphans === undefined || term <= orphans.term) return;
    this.#orphans = undefined;
    this.#failIf(
      (proposal) => orphans.proposals.has(proposal),
      () => etcdError("TimeoutDueToLeaderFail"),
    );
  }

  /**
   * The proposals that were forwarded so far may have been lost on the way, which no election would reveal. Those that
   * still wait after `graceMs` fail before their deadline, with an unknown outcome.
   */
  connectionLost(graceMs: number): void {
    if (!this.hasForwarded) return;
    const { clock } = this.#options;
    const lostMs = clock.monotonicMs();
    clock.after(graceMs, () => {
      this.#lostUntilMs = lostMs;
    });
  }

  failAll(error: () => Error): void {
    this.#failIf(() => true, error);
    this.#timer?.cancel();
    this.#timer = undefined;
  }

  #moveToIds(index: number, proposal: Proposal): void {
    this.#byIndex.delete(index);
    this.#byId.add(proposal.id, proposal);
  }

  #add(proposal: Proposal): void {
    this.#bytes += proposal.data.length;
    this.#arm();
  }

  #arm(): void {
    this.#timer ??= afterAbout(this.#options.clock, deadlineCheckMs, () => {
      this.#timer = undefined;
      this.#failOverdue();
      if (this.count > 0) this.#arm();
    });
  }

  #failOverdue(): void {
    const { clock, timeoutError } = this.#options;
    const nowMs = clock.monotonicMs();
    this.#failIf(
      ({ id, startedMs, deadlineMs }) =>
        deadlineMs <= nowMs || (startedMs <= this.#lostUntilMs && this.#byId.get(id) !== undefined),
      ({ startedMs }, wasProposed) => (wasProposed ? timeoutError(startedMs) : etcdError("NotProposed")),
    );
  }

  #failIf(isLate: (proposal: Proposal) => boolean, error: (proposal: Proposal, wasProposed: boolean) => Error): void {
    const fail = (proposal: Proposal, wasProposed = true): void => {
      this.#bytes -= proposal.data.length;
      this.#failed++;
      proposal.reject(error(proposal, wasProposed));
    };
    for (const [index, { proposal }] of this.#byIndex) {
      if (isLate(proposal) && this.#byIndex.delete(index)) fail(proposal);
    }
    for (const [id, proposal] of this.#byId) {
      if (isLate(proposal) && this.#byId.delete(id)) fail(proposal);
    }
    for (const proposal of this.#leaderless) {
      if (isLate(proposal) && this.#leaderless.delete(proposal)) fail(proposal, false);
    }
  }
}
