import type { Entry, RaftNode, SoftState } from "../../../raft/index.ts";
import type { EntryApplier } from "../consensus/entry-applier.ts";
import type { Proposals } from "../consensus/proposals.ts";
import type { Proposer } from "../consensus/proposer.ts";
import type { RaftLoop } from "../consensus/raft-loop.ts";
import { isLoneVoter } from "../consensus/raft-view.ts";
import type { ReadBarrier } from "../consensus/read-barrier.ts";
import type { Leadership } from "../leadership/leadership.ts";
import type { Maintenance } from "../maintenance/maintenance.ts";
import type { Cluster } from "../membership/cluster.ts";
import type { Removal } from "../membership/removal.ts";
import type { Peers } from "../peers/peers.ts";
import type { SnapshotManager } from "../snapshots/snapshot-manager.ts";
import type { AppliedWait } from "../state-machine/applied-wait.ts";
import type { LiveState } from "../state-machine/live-state.ts";
import type { LoadedState } from "../state-machine/load-state.ts";
import type { V2Expiry } from "../v2/expiry.ts";
import type { ClusterMonitor } from "./cluster-monitor.ts";

interface EventDispatcherDeps {
  readonly ownId: bigint;
  readonly raft: RaftNode;
  readonly loop: Pick<RaftLoop, "poke">;
  readonly state: Pick<LiveState, "notifyGap" | "replace">;
  readonly cluster: Pick<Cluster, "applyConfChange" | "isRemoved" | "replaceMembership">;
  readonly applier: Pick<EntryApplier, "applied" | "appliedTerm">;
  readonly barrier: Pick<ReadBarrier, "applied" | "leaderChanged">;
  readonly proposals: Pick<Proposals, "leaderGone">;
  readonly proposer: Pick<Proposer, "retryLeaderless">;
  readonly snapshots: Pick<SnapshotManager, "applied" | "cut" | "replaced">;
  readonly maintenance: Pick<Maintenance, "applied" | "compact">;
  readonly leadership: Pick<Leadership, "applied" | "changed" | "gone" | "transferLeadership" | "successor">;
  readonly appliedWait: Pick<AppliedWait, "applied">;
  readonly peers: Pick<Peers, "membersChanged" | "retryHeld"> & {
    readonly stats: Pick<Peers["stats"], "leaderChanged">;
  };
  readonly monitor: Pick<ClusterMonitor, "lead">;
  readonly removal: Pick<Removal, "begin">;
  readonly v2Expiry: Pick<V2Expiry, "applied">;
}

/**
 * Handles the events that concern several of a member's components, and defines the order in which those react. It is
 * created before the components so that each can refer to it, and is connected to them last.
 */
export class EventDispatcher {
  #deps!: EventDispatcherDeps;
  readonly #replayed = Promise.withResolvers<void>();
  #isLoneVoter = false;

  /** Call this before any event. */
  connect(deps: EventDispatcherDeps): void {
    this.#deps = deps;
  }

  /** Resolves once everything that the log contained at the start is applied. */
  get replayed(): Promise<void> {
    return this.#replayed.promise;
  }

  /** This member is the only voter. */
  get isLoneVoter(): boolean {
    return this.#isLoneVoter;
  }

  /** The member starts to participate, with the cluster as it knows it. */
  started(): void {
    this.#isLoneVoter = isLoneVoter(this.#deps.raft);
    this.#deps.peers.membersChanged();
  }

  /** Resolves `replayed` if there is nothing to replay, in which case `applied` would not be called. */
  checkReplayed(): void {
    const { applier, raft } = this.#deps;
    if (applier.applied >= raft.committedIndex) this.#caughtUp();
  }

  /**
   * Applies a configuration change, and returns the result for its proposer.
   * @param isNew - false if the entry is replayed and the backend already contains its effect
   */
  confChange(entry: Entry, isNew: boolean): unknown {
    const { raft, cluster } = this.#deps;
    // If a snapshot includes this entry, the raft node's configuration is already replaced.
    const isOutdated = entry.index < raft.firstIndex;
    try {
      return cluster.applyConfChange(entry, {
        isNew,
        learners: raft.confState().learners,
        apply: (change) => (isOutdated ? raft.confState() : raft.applyConfChange(change)),
      });
    } finally {
      // A rejected change may also end a replay, and with it the forecast of `latestMembers`.
      this.#configurationChanged();
    }
  }

  /** Switches all components to the state loaded from a leader's snapshot. */
  stateReplaced(loaded: LoadedState): void {
    const { cluster, state, leadership, snapshots, maintenance } = this.#deps;
    cluster.replaceMembership(loaded.membership);
    state.replace(loaded);
    const { index } = loaded.backend.consistentIndex;
    leadership.applied(index);
    this.#configurationChanged();
    snapshots.replaced(index);
    maintenance.compact();
  }

  /** The entry leaves the log at once, because a member that joins later may be unable to apply it. */
  revisionRaised(isNew: boolean): void {
    const { snapshots, state, maintenance } = this.#deps;
    snapshots.cut();
    if (!isNew) return;
    state.notifyGap();
    maintenance.compact();
  }

  /** Entries up to `index` are applied. */
  applied(index: number): void {
    const { raft, barrier, appliedWait, leadership, maintenance, v2Expiry } = this.#deps;
    const { applier, snapshots, loop } = this.#deps;
    raft.applied(index);
    barrier.applied(index);
    appliedWait.applied(index);
    leadership.applied(index);
    maintenance.applied(index);
    v2Expiry.applied();
    snapshots.applied({ index, term: applier.appliedTerm, confState: raft.confState() });
    if (index >= raft.committedIndex) this.#caughtUp();
    loop.poke();
  }

  roleChanged(role: SoftState): void {
    const { leadership, monitor, barrier, peers } = this.#deps;
    leadership.changed(role);
    peers.stats.leaderChanged(role.leader);
    if (role.role === "leader") monitor.lead();
    if (role.leader === 0n) return;
    barrier.leaderChanged();
    this.retryProposals();
  }

  /** Another member's process has exited. */
  memberGone(id: bigint): void {
    const { raft, proposals, leadership } = this.#deps;
    if (raft.leader === id) proposals.leaderGone(raft.term);
    leadership.gone(id);
  }

  /** Retries the local and forwarded proposals that are waiting for a leader. */
  retryProposals(): void {
    this.#deps.proposer.retryLeaderless();
    this.#deps.peers.retryHeld();
  }

  #configurationChanged(): void {
    const { raft, cluster, ownId, peers, leadership, removal } = this.#deps;
    this.#isLoneVoter = isLoneVoter(raft);
    peers.membersChanged();
    if (!cluster.isRemoved(ownId)) return;
    // This member is about to stop. Transferring leadership saves the others an election timeout.
    const { successor } = leadership;
    if (raft.role === "leader" && successor !== undefined) leadership.transferLeadership(successor);
    removal.begin();
  }

  /** Called when all committed entries are applied. A sole voter campaigns at once, as nobody else can be elected. */
  #caughtUp(): void {
    this.#replayed.resolve();
    const { raft } = this.#deps;
    if (this.#isLoneVoter && raft.role === "follower") raft.campaign();
  }
}
