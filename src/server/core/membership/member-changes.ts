import { type Clock, type EtcdError, errorMessage, etcdError, type MonotonicMs } from "../../../platform/base/index.ts";
import type { EtcdMetrics } from "../../../platform/host/index.ts";
import type { RaftStatus } from "../../../raft/index.ts";
import {
  arePeerUrls,
  type ConfigurationChange,
  checkAddition,
  checkNotLastVoter,
  checkPromotion,
  checkRemoval,
  computeMemberId,
  encodeConfChange,
  healthIntervalMs,
  isLearnerReady,
  parsePeerUrls,
  type ReachableMembers,
  type Sha1,
} from "../../../store/membership/index.ts";
import type { PeerQueries } from "../../peer/index.ts";
import type { LeaderClient } from "../consensus/leader-client.ts";
import type { LeaderWatch } from "../consensus/leader-watch.ts";
import type { Proposer } from "../consensus/proposer.ts";
import type { ReadBarrier } from "../consensus/read-barrier.ts";
import type { Cluster, ClusterMember } from "./cluster.ts";
import { longestConnected } from "./longest-connected.ts";

interface ChangeDeps {
  readonly ownId: bigint;
  readonly cluster: Cluster;
  readonly proposer: Pick<Proposer, "confChange">;
  readonly barrier: ReadBarrier;
  readonly clock: Clock;
  readonly sha1: Sha1;
  readonly metrics: EtcdMetrics;
  readonly leaderClient: LeaderClient;
  readonly leaderWatch: LeaderWatch;
  /** Asks the leader to transfer leadership to another member; may fail silently. */
  transfer(target: bigint): void;
  readonly queries: Pick<PeerQueries, "promote">;
  /** Since when a member has been reachable; undefined if it is not. */
  activeSinceMs(id: bigint): MonotonicMs | undefined;
  raftStatus(): RaftStatus;
  /** `--strict-reconfig-check`: reject changes that would cost the cluster its quorum. */
  readonly strictReconfigCheck: boolean;
  readonly learnersMax: number;
}

/** After this time a leader is removed even if it has not transferred leadership. */
const transferTimeoutMs = 1_000;

type Members = readonly ClusterMember[];

/**
 * Adds, removes, updates and promotes members. Everything that can be checked locally is checked before a change is
 * proposed. Whether it is valid for the membership is decided when it is applied. Each change resolves with the
 * resulting member list, or rejects with an `EtcdError`.
 */
export class MemberChanges {
  readonly #deps: ChangeDeps;

  constructor(deps: ChangeDeps) {
    this.#deps = deps;
  }

  async list({ linearizable }: { readonly linearizable: boolean }): Promise<Members> {
    if (linearizable) await this.#deps.barrier.wait();
    return this.#deps.cluster.members();
  }

  /** See `Cluster.isRemoved`. */
  wasRemoved(id: bigint): boolean {
    return this.#deps.cluster.isRemoved(id);
  }

  removedIds(): readonly bigint[] {
    return this.#deps.cluster.removedIds();
  }

  async add(request: {
    readonly peerUrls: readonly string[];
    readonly isLearner: boolean;
  }): Promise<{ readonly member: ClusterMember; readonly members: Members }> {
    const { cluster, clock, sha1, strictReconfigCheck, learnersMax } = this.#deps;
    const { isLearner } = request;
    const peerUrls = parsePeerUrls(request.peerUrls);
    if (strictReconfigCheck) checkAddition(cluster.members(), { isLearner, reach: this.#reach() });
    const unixSeconds = Math.floor(clock.wallMs() / 1_000);
    const id = computeMemberId({ peerUrls, unixSeconds }, sha1);
    const member = { id, name: "", peerUrls, clientUrls: [], isLearner };
    const change = { kind: "add", member, ...(isLearner && { learnersMax }) } as const;
    return { member, members: await this.#propose(change) };
  }

  async remove(id: bigint): Promise<Members> {
    this.#checkRemoval(id);
    await this.#transferBeforeRemoval(id);
    // Another member may have been removed, or have become unreachable, during the transfer.
    this.#checkRemoval(id);
    return this.#propose({ kind: "remove", id });
  }

  #checkRemoval(id: bigint): void {
    const { cluster, strictReconfigCheck } = this.#deps;
    if (strictReconfigCheck) checkRemoval(cluster.members(), { id, reach: this.#reach() });
    checkNotLastVoter(cluster.members(), id);
  }

  /** A leader transfers leadership before it is removed: otherwise the others would wait for an election timeout. */
  async #transferBeforeRemoval(id: bigint): Promise<void> {
    const { ownId, cluster, leaderWatch, transfer, activeSinceMs } = this.#deps;
    if (leaderWatch.leader !== id) return;
    const members = (): Members => cluster.members().filter((member) => member.id !== id);
    const isOwnFit = members().some((member) => member.id === ownId && !member.isLearner);
    const successor = isOwnFit ? ownId : longestConnected({ ownId, members, activeSinceMs });
    if (successor === undefined) return;
    transfer(successor);
    await leaderWatch.until((leader) => leader !== id && leader !== 0n, transferTimeoutMs);
  }

  /** The URLs are kept in the given order. (etcd does not check them, and crashes on an invalid one.) */
  async update(id: bigint, peerUrls: readonly string[]): Promise<Members> {
    const member = this.#deps.cluster.members().find((one) => one.id === id);
    const urls = peerUrls.map((url) => url.trim());
    if (!arePeerUrls(urls)) throw etcdError(member ? "MemberBadURLs" : "MemberNotFound");
    const isLearner = member?.isLearner ?? false;
    return this.#propose({ kind: "update", id, peerUrls: urls, isLearner });
  }

  /** Only the leader knows the progress of a learner: others forward the promotion to it, with the client's token. */
  promote(id: bigint, token?: string): Promise<Members> {
    const { leaderClient, queries, barrier } = this.#deps;
    return leaderClient.call({
      what: "promotion of a learner",
      runLocally: () => this.#promoteHere(id),
      forwardTo: async (member) => {
        await queries.promote(member, id, token);
        await barrier.wait();
        return this.#deps.cluster.members();
      },
      isFinal: (error) => isFinalOnPromotion(error),
    });
  }

  /** `promote` on behalf of another member. @throws {EtcdError} also NotLeader */
  async promoteForPeer(id: bigint): Promise<Members> {
    const members = await this.#promoteHere(id);
    if (members === undefined) throw etcdError("NotLeader");
    return members;
  }

  /** Promotes the learner if this member is the leader. Otherwise returns undefined. */
  async #promoteHere(id: bigint): Promise<Members | undefined> {
    const { metrics } = this.#deps;
    try {
      if (!this.#mayPromote(id)) return undefined;
      const members = await this.#propose({ kind: "promote", id });
      metrics.etcd_server_learner_promote_successes.inc();
      return members;
    } catch (error) {
      const reason = errorMessage(error);
      metrics.etcd_server_learner_promote_failures.labels(reason).inc();
      throw error;
    }
  }

  /**
   * Checks that the learner is ready. Returns false if this member is not the leader, and so cannot decide.
   * @throws {EtcdError} MemberNotFound, LearnerNotReady, MemberNotEnoughStarted
   */
  #mayPromote(id: bigint): boolean {
    const { raftStatus, cluster, ownId, strictReconfigCheck } = this.#deps;
    const { role, followers } = raftStatus();
    if (role !== "leader") return false;
    const learner = followers.find((follower) => follower.id === id);
    if (learner === undefined) throw etcdError("MemberNotFound");
    const leader = followers.find((follower) => follower.id === ownId);
    const match = { learner: learner.match, leader: leader?.match ?? 0 };
    if (!isLearnerReady(match)) throw etcdError("LearnerNotReady");
    if (strictReconfigCheck) checkPromotion(cluster.members());
    return true;
  }

  #reach(): ReachableMembers {
    const { cluster, clock, ownId, activeSinceMs } = this.#deps;
    const nowMs = clock.monotonicMs();
    const active = new Set<bigint>();
    const connected = new Set<bigint>();
    for (const { id } of cluster.members()) {
      const sinceMs = activeSinceMs(id);
      if (sinceMs === undefined) continue;
      active.add(id);
      if (nowMs - sinceMs >= healthIntervalMs) connected.add(id);
    }
    return { ownId, active, connected };
  }

  async #propose(change: ConfigurationChange): Promise<Members> {
    const members = await this.#deps.proposer.confChange((id) => encodeConfChange(change, id));
    return members as Members;
  }
}

/** The error is the leader's decision, not a failure to reach it. */
function isFinalOnPromotion({ kind }: EtcdError): boolean {
  return kind !== "NotLeader" && kind !== "NoLeader" && kind !== "Stopped";
}
