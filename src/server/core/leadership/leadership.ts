import type { Clock, EtcdError, Logger, MonotonicMs } from "../../../platform/base/index.ts";
import type { EtcdMetrics } from "../../../platform/host/index.ts";
import type { RaftNode, SoftState } from "../../../raft/index.ts";
import { LeaderWatch } from "../consensus/leader-watch.ts";
import { countElectionTicks } from "../consensus/raft-view.ts";
import { StallDetector } from "../health/stall-detector.ts";
import type { Cluster } from "../membership/cluster.ts";
import { longestConnected } from "../membership/longest-connected.ts";
import type { MemberOptions } from "../options/member-options.ts";
import type { Peers } from "../peers/peers.ts";
import type { LiveState } from "../state-machine/live-state.ts";
import { EarlyElection } from "./early-election.ts";
import { FirstElection } from "./first-election.ts";
import { LeaderGone } from "./leader-gone.ts";
import { LeaderLoss } from "./leader-loss.ts";
import { moveLeader } from "./leader-transfer.ts";
import { stepDown } from "./step-down.ts";
import { timeoutError } from "./timeout-cause.ts";

interface LeadershipDeps {
  readonly ownId: bigint;
  readonly raft: RaftNode;
  readonly state: LiveState;
  readonly cluster: Cluster;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly metrics: EtcdMetrics;
  readonly peers: Peers;
  /** When the WAL write in progress began; undefined if there is none. */
  writingSinceMs(): MonotonicMs | undefined;
  /** Why writes cannot be persisted right now. */
  diskFault(): string | undefined;
  /** Wakes the raft loop. */
  poke(): void;
}

/**
 * Tracks who leads and reacts to changes. It starts early elections, transfers leadership when this member stalls or
 * stops, and promotes or demotes the lessor.
 */
export class Leadership {
  readonly watch: LeaderWatch;
  readonly loss: LeaderLoss;
  readonly earlyElection: EarlyElection;
  readonly stalls: StallDetector;
  readonly #deps: LeadershipDeps;
  readonly #options: MemberOptions;
  readonly #gone: LeaderGone;
  #firstElection: FirstElection | undefined;
  /** When a leader last became known. */
  #electedMs: MonotonicMs | undefined;
  /** The last tick, if this member was the leader then. */
  #heartbeatMs: MonotonicMs | undefined;

  constructor(options: MemberOptions, deps: LeadershipDeps) {
    const { raft, clock } = deps;
    const { electionTimeoutMs } = options;
    const leader = (): bigint => raft.leader;
    this.#deps = deps;
    this.#options = options;
    this.watch = new LeaderWatch(leader, clock);
    this.loss = new LeaderLoss({ clock, electionTimeoutMs, leader });
    this.earlyElection = new EarlyElection({ clock, electionTimeoutMs });
    this.stalls = this.#createStallDetector();
    this.#gone = new LeaderGone({ ...options, ...deps });
  }

  #createStallDetector(): StallDetector {
    const { raft, clock, logger, metrics, writingSinceMs, diskFault } = this.#deps;
    return new StallDetector({
      clock,
      logger,
      electionTimeoutMs: this.#options.electionTimeoutMs,
      get isLeader() {
        return raft.role === "leader";
      },
      get isOvertaken() {
        return raft.isOvertaken;
      },
      get unwrittenBytes() {
        return raft.unwrittenBytes;
      },
      get writingSinceMs() {
        return writingSinceMs();
      },
      get diskFault() {
        return diskFault();
      },
      hasCommittedEntries: (id) => raft.hasCommittedEntries(id),
      notes: this.#deps.peers.notes,
      findSuccessor: (isFit) => this.#findSuccessor(isFit),
      transferLeadership: (to) => this.transferLeadership(to),
      steppedAside: (cause) => metrics.etcd_server_leader_stepped_aside_total.labels(cause).inc(),
    });
  }

  observeLoad(isOverloaded: () => boolean): void {
    this.stalls.observeLoad(isOverloaded);
  }

  /** Called at every tick. */
  tick(): void {
    this.stalls.check(this.#options.heartbeatIntervalMs);
    this.#countLateHeartbeats();
  }

  /** Counts one failure per follower if two heartbeats are more than two intervals apart, as etcd does. */
  #countLateHeartbeats(): void {
    const { raft, clock, cluster, metrics } = this.#deps;
    const lastMs = this.#heartbeatMs;
    this.#heartbeatMs = raft.role === "leader" ? clock.monotonicMs() : undefined;
    if (lastMs === undefined || this.#heartbeatMs === undefined) return;
    if (this.#heartbeatMs - lastMs <= 2 * this.#options.heartbeatIntervalMs) return;
    metrics.etcd_server_heartbeat_send_failures_total.inc(cluster.members().length - 1);
  }

  /** Why this member should not lead at the moment; undefined for a healthy one. */
  get slowness(): string | undefined {
    return this.stalls.fault;
  }

  start(): void {
    if (!this.#options.initialElectionTickAdvance) return;
    const { raft, clock, poke } = this.#deps;
    this.#firstElection = new FirstElection({
      clock,
      electionTicks: countElectionTicks(this.#options),
      leader: () => raft.leader,
      activePeers: () => this.#activePeers(),
      tick: () => {
        raft.tick();
        poke();
      },
    });
  }

  /** The process of a member has exited. */
  gone(id: bigint): void {
    const { raft } = this.#deps;
    const wasLeader = raft.leader === id;
    this.#gone.gone(id);
    if (wasLeader && raft.leader === 0n) this.earlyElection.begin();
  }

  stop(): void {
    this.#firstElection?.stop();
    this.#gone.stop();
    this.earlyElection.end({ hasLeader: false });
    this.loss.stop();
    this.watch.stop();
  }

  changed({ role, leader }: SoftState): void {
    const { state, logger, metrics, raft, clock } = this.#deps;
    const { lessor } = state;
    if (role !== "leader" && lessor.isPrimary) lessor.demote();
    if (leader !== 0n) {
      this.#electedMs = clock.monotonicMs();
      metrics.etcd_server_leader_changes_seen_total.inc();
      logger.info("elected leader", { leader: leader.toString(16), term: raft.term });
    }
    this.watch.changed();
    this.#deps.peers.leaderChanged();
    // Ask the raft node, because the `leader` argument may still name the leader that has exited.
    if (raft.leader !== 0n) this.earlyElection.end({ hasLeader: true });
  }

  /**
   * Called when the entries up to `index` are applied. Only the leader keeps lease deadlines. A new leader starts to do
   * so once it has applied an entry of its own term, because it has then applied all revocations of earlier terms and
   * cannot renew a revoked lease.
   */
  applied(index: number): void {
    const { raft } = this.#deps;
    const { lessor } = this.#deps.state;
    if (raft.role !== "leader" || lessor.isPrimary) return;
    if (raft.termOf(index) === raft.term) lessor.promote(this.#options.electionTimeoutMs);
  }

  /** Creates the error for a request that began at `startedMs` and has timed out. */
  timeoutError(startedMs: MonotonicMs): EtcdError {
    const { ownId, raft, cluster, peers } = this.#deps;
    return timeoutError(startedMs, {
      ownId,
      leader: raft.leader,
      electedMs: this.#electedMs,
      electionTimeoutMs: this.#options.electionTimeoutMs,
      memberIds: cluster.members().map(({ id }) => id),
      activeSinceMs: (id) => peers.activeSinceMs(id),
    });
  }

  /** The voter that should lead instead of this member; undefined if no other one is reachable. */
  get successor(): bigint | undefined {
    return this.#findSuccessor(() => true);
  }

  #findSuccessor(isFit: (id: bigint) => boolean): bigint | undefined {
    const { ownId, cluster, peers } = this.#deps;
    return longestConnected({
      ownId,
      members: () => cluster.members().filter(({ id }) => isFit(id)),
      activeSinceMs: (id) => peers.activeSinceMs(id),
    });
  }

  transferLeadership(target: bigint): void {
    this.#deps.raft.transferLeader(target);
    this.#deps.poke();
  }

  /** Transfers leadership if this member leads. Call it before the member stops. */
  stepDown(): Promise<void> {
    const { ownId, raft, cluster, clock, logger, peers } = this.#deps;
    return stepDown({
      ownId,
      clock,
      logger,
      isLeader: raft.role === "leader",
      leader: raft.leader,
      members: () => cluster.members(),
      activeSinceMs: (id) => peers.activeSinceMs(id),
      moveLeader: (target) => {
        const transfer = (to: bigint): void => this.transferLeadership(to);
        // Within an election timeout the transfer has succeeded, or the raft node has aborted it.
        const timeoutMs = this.#options.electionTimeoutMs;
        return moveLeader({ ownId, cluster, leaderWatch: this.watch, transfer, timeoutMs }, target);
      },
    });
  }

  #activePeers(): number {
    const { ownId, cluster, peers } = this.#deps;
    const others = cluster.members().filter(({ id }) => id !== ownId);
    return others.filter(({ id }) => peers.activeSinceMs(id) !== undefined).length;
  }
}
