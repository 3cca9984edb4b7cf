import {
  type Clock,
  type DataCondition,
  etcdError,
  type Logger,
  type MonotonicMs,
  type Random,
} from "../../../platform/base/index.ts";
import type { Histogram, Metrics } from "../../../platform/host/index.ts";
import type { RaftStatus } from "../../../raft/index.ts";
import {
  checkComparedKeys,
  clampToNumber,
  clientError,
  costOf,
  type DeleteRangeResult,
  type OperationResult,
  type PutResult,
  type RangeResult,
  type RequestKind,
  type ResultOf,
  type TxnResult,
} from "../../../store/apply/index.ts";
import { anonymous, type Identity } from "../../../store/auth/index.ts";
import {
  type Downgrade,
  findLineage,
  hasReachedTarget,
  type Lineage,
  lineageKey,
  type Sha1,
  storageVersionOf,
} from "../../../store/membership/index.ts";
import type { HeldHistory, KeyState, KeyValueHash, Reading } from "../../../store/mvcc/index.ts";
import type { WatchHub, WatchSink, WatchStream } from "../../../store/watch/index.ts";
import { etcdserverpb } from "../../../wire/protobuf/index.ts";
import type { PeerHash, PeerQueries } from "../../peer/index.ts";
import type { LeaderClient } from "../consensus/leader-client.ts";
import type { LeaderWatch } from "../consensus/leader-watch.ts";
import type { Proposer } from "../consensus/proposer.ts";
import type { RaftView } from "../consensus/raft-view.ts";
import type { ReadBarrier } from "../consensus/read-barrier.ts";
import type { RequestIds } from "../consensus/request-id.ts";
import type { ReadClient } from "../kv/large-reads.ts";
import type { PacedReader } from "../kv/paced-reader.ts";
import type { RangeParts } from "../kv/range-parts.ts";
import { withRevisionChecks } from "../kv/revision-checks.ts";
import type { EarlyElection } from "../leadership/early-election.ts";
import { moveLeader } from "../leadership/leader-transfer.ts";
import { MemberLeases } from "../leases/member-leases.ts";
import type { CommittedLog } from "../leases/pending-revocations.ts";
import { finishCompaction } from "../maintenance/compaction-runner.ts";
import type { Cluster, ClusterMember } from "../membership/cluster.ts";
import { Downgrades } from "../membership/downgrades.ts";
import { MemberChanges } from "../membership/member-changes.ts";
import type { OldestVersion } from "../membership/member-versions.ts";
import type { Credentials } from "../options/credentials.ts";
import { emptyStoreBytes, emptyStoreInUseBytes } from "../options/limits.ts";
import type { AppendStats } from "../peers/append-stats.ts";
import { intact, type Repair } from "../repair/repair.ts";
import { ClientSnapshots } from "../snapshots/client-snapshots.ts";
import type { AppliedWait } from "../state-machine/applied-wait.ts";
import type { ChangesListener, LiveState } from "../state-machine/live-state.ts";
import { PrefixSize } from "../state-machine/prefix-size.ts";
import { MemberUsers } from "../users/member-users.ts";
import { PasswordQueue } from "../users/password-queue.ts";
import { MemberV2 } from "../v2/member-v2.ts";
import { CostlyTxns } from "./costly-txns.ts";
import { MemberAlarms } from "./member-alarms.ts";
import { MemberReads } from "./member-reads.ts";

type Header = etcdserverpb.ResponseHeader;
const { AlarmType, DeleteRangeRequest, ResponseHeader } = etcdserverpb;

interface KnownPeer extends ClusterMember {
  readonly isReachable: boolean;
  /** Why it is not, if that is known. */
  readonly failure: string | undefined;
}

export interface MemberComponents {
  readonly id: bigint;
  readonly clusterId: bigint;
  readonly state: LiveState;
  readonly proposer: Proposer;
  readonly barrier: ReadBarrier;
  readonly ids: RequestIds;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly metrics: Pick<Metrics, "stages">;
  readonly sha1: Sha1;
  readonly random: Random;
  readonly credentials: Credentials;
  readonly raft: RaftView;
  readonly leaderWatch: LeaderWatch;
  readonly leaderClient: LeaderClient;
  readonly queries: PeerQueries;
  readonly appliedWait: AppliedWait;
  /** Time limit for requests to the cluster. */
  readonly timeoutMs: number;
  readonly strictReconfigCheck: boolean;
  readonly learnersMax: number;
  /** The appliance's version: `3.5.17`. */
  readonly ownVersion: string;
  readonly txnOperationsMax: number;
  readonly requestBytesMax: number;
  readonly cluster: Cluster;
  readonly oldestVersion: OldestVersion;
  readonly hub: WatchHub;
  readonly log: CommittedLog;
  readonly repair?: Pick<Repair, "condition">;
  raftStatus(): RaftStatus;
  /** Asks the raft node to transfer leadership to another member. */
  transfer(target: bigint): void;
  readonly earlyElection: Pick<EarlyElection, "isRunning" | "hold">;
  /** See `Member.onLeaderLoss`. */
  onLeaderLoss(listener: () => void): () => void;
  readonly appendStats: AppendStats;
  /** Since when a member has been reachable; undefined if it is not. */
  activeSinceMs(id: bigint): MonotonicMs | undefined;
  findPeerFailure(id: bigint): string | undefined;
  /** Interval of progress notifications for a watch stream; different for each stream. */
  progressIntervalMs(): number;
  /** Why writes cannot be persisted right now; undefined if they can. */
  diskTrouble(): string | undefined;
  /** See `Member.isAlive`. */
  isAlive(): boolean;
  writingSinceMs(): MonotonicMs | undefined;
  /** Why this member should not lead at the moment; undefined for a healthy one. */
  slowness(): string | undefined;
  /** See `Member.observeLoad`. */
  observeLoad(isOverloaded: () => boolean): void;
}

/**
 * A running member as seen by its API: all requests of etcd's services, with plain results instead of messages.
 * Rejections and throws are `EtcdError`s that may be sent to the client.
 */
export class Member {
  readonly alarms: MemberAlarms;
  readonly leases: MemberLeases;
  readonly members: MemberChanges;
  readonly downgrades: Downgrades;
  readonly snapshots: ClientSnapshots;
  readonly users: MemberUsers;
  readonly v2: MemberV2;
  readonly #deps: MemberComponents;
  readonly #reads: MemberReads;
  readonly #costlyTxns: CostlyTxns;

  constructor(deps: MemberComponents) {
    this.#deps = deps;
    const { id: ownId, state } = deps;
    this.#reads = new MemberReads(deps);
    this.#costlyTxns = new CostlyTxns({
      countKeys: (range) => this.#reads.count(range),
      catchUp: () => deps.barrier.wait(),
    });
    this.alarms = new MemberAlarms(deps);
    const passwords = new PasswordQueue(deps.credentials);
    this.users = new MemberUsers({ ...deps, passwords });
    this.v2 = new MemberV2({ ...deps, passwords });
    this.leases = new MemberLeases({ ...deps, write: (fields, who) => this.#write(fields, who) });
    this.members = new MemberChanges({ ...deps, ownId, metrics: state.metrics });
    this.downgrades = new Downgrades({ ...deps, ownId });
    this.snapshots = new ClientSnapshots(deps);
  }

  get id(): bigint {
    return this.#deps.id;
  }

  get clusterId(): bigint {
    return this.#deps.clusterId;
  }

  get raft(): RaftView {
    return this.#deps.raft;
  }

  /** Statistics of the appends between members. */
  get appendStats(): AppendStats {
    return this.#deps.appendStats;
  }

  get limits(): Pick<MemberComponents, "txnOperationsMax" | "requestBytesMax"> {
    return this.#deps;
  }

  /** While `isOverloaded` is true, a leader does not transfer leadership because of a blocked event loop. */
  observeLoad(isOverloaded: () => boolean): void {
    this.#deps.observeLoad(isOverloaded);
  }

  /** Header of a response; without a revision, with the store's current one. */
  header(revision = this.#deps.state.store.currentRevision): Header {
    const { id, clusterId, raft } = this.#deps;
    return ResponseHeader.create({ clusterId, memberId: id, revision, raftTerm: raft.term });
  }

  // Key space. The default identity, `anonymous`, has no permissions while authentication is enabled. A queued large
  // read is dropped when its client cancels. Only the result for a client may have key-values that are still stored.

  /** Returns synchronously if possible, and returns a promise only if it must wait. */
  range(
    request: etcdserverpb.RangeRequest,
    who: Identity = anonymous,
    client?: ReadClient,
  ): RangeResult | Promise<RangeResult> {
    return this.#reads.range(request, who, client);
  }

  /** The response in parts, for a request that does not filter. */
  rangeParts(request: etcdserverpb.RangeRequest, who: Identity, client: ReadClient): Promise<RangeParts> {
    return this.#reads.rangeParts(request, who, client);
  }

  /** Runs a large read in turns with all others. */
  pace<Item>(reading: Reading<Item>, held: HeldHistory): PacedReader<Item> {
    return this.#reads.large.pace(reading, held);
  }

  put(request: etcdserverpb.PutRequest, who?: Identity, client?: ReadClient): Promise<PutResult> {
    const applied = this.#write({ put: request }, who);
    return request.prevKv ? this.#complete(applied, client) : applied;
  }

  deleteRange(
    request: etcdserverpb.DeleteRangeRequest,
    who?: Identity,
    client?: ReadClient,
  ): Promise<DeleteRangeResult> {
    return this.#complete(this.#write({ deleteRange: request }, who), client);
  }

  #complete<Result extends OperationResult>(applied: Promise<Result>, client?: ReadClient): Promise<Result> {
    return applied.then((result) => this.#reads.large.complete(result, client));
  }

  /** A transaction with only ranges does not need the log. */
  async txn(request: etcdserverpb.TxnRequest, who: Identity = anonymous, client?: ReadClient): Promise<TxnResult> {
    if (isReadOnly(request)) return this.#reads.txn(request, who, client);
    return withRevisionChecks(request, (txn) => {
      const applied = this.#costlyTxns.run(txn, () => this.#write({ txn }, who), client);
      return this.#complete(applied, client);
    });
  }

  /** With `physical`, resolves once this member has durably removed the revisions. */
  async compact(request: etcdserverpb.CompactionRequest): Promise<void> {
    const { state, proposer } = this.#deps;
    await proposer.request({ compaction: request });
    if (request.physical) await finishCompaction(state);
  }

  hashKv(revision: bigint): Promise<KeyValueHash> {
    const { store, metrics } = this.#deps.state;
    const hashing = store.hashKv(clampToNumber(revision)).catch(rethrowForClient);
    return this.#timed(hashing, metrics.etcd_mvcc_hash_rev_duration_seconds);
  }

  /** For other members, which may request the hash from before a compaction. */
  async hashForPeer(revision: number): Promise<PeerHash> {
    const { store } = this.#deps.state;
    const kept = store.compactionHashes.find((one) => one.hashRevision === revision);
    const { hash, compactRevision } = kept ?? (await this.hashKv(BigInt(revision)));
    return { hash, compactRevision, revision: store.currentRevision };
  }

  hash(): Promise<number> {
    const { store, metrics } = this.#deps.state;
    const hashing = store.hashAll().catch(rethrowForClient);
    return this.#timed(hashing, metrics.etcd_mvcc_hash_duration_seconds);
  }

  /** Only completed work is measured. */
  async #timed<Result>(work: Promise<Result>, histogram: Histogram): Promise<Result> {
    const { clock } = this.#deps;
    const startMs = clock.monotonicMs();
    const result = await work;
    histogram.observe((clock.monotonicMs() - startMs) / 1_000);
    return result;
  }

  /** See `Store.state`. */
  keyState(key: string): KeyState | "changing" | undefined {
    return this.#deps.state.store.state(key);
  }

  /** See `LiveState.onChanges`. */
  onChanges(listener: ChangesListener): () => void {
    return this.#deps.state.onChanges(listener);
  }

  /** Rejects requests that would grow a full store before they cost anything, and raises the alarm. */
  async #write<Fields extends Partial<etcdserverpb.InternalRaftRequest>>(
    fields: Fields,
    who: Identity = anonymous,
  ): Promise<ResultOf<keyof Fields & RequestKind>> {
    const { state, proposer } = this.#deps;
    const late = this.users.confirm(who, fields);
    if (late !== undefined) await late;
    if (fields.txn !== undefined) checkComparedKeys(state, fields.txn);
    if (!state.quota.hasRoomFor(costOf(fields))) {
      // The client gets this error even if the alarm could not be raised.
      await this.alarms.raise(AlarmType.NOSPACE).catch(() => undefined);
      throw etcdError("NoSpace");
    }
    return proposer.request(fields, who);
  }

  /** A client's watch stream. Its owner must call `drained` and `close`. */
  openWatchStream(sink: WatchSink): WatchStream {
    const { hub, progressIntervalMs } = this.#deps;
    return hub.openStream(sink, { progressIntervalMs: progressIntervalMs() });
  }

  /** Tracks the size of a prefix. The caller must stop it. */
  sizeBelow(prefix: string): PrefixSize {
    return new PrefixSize(this.#deps.state, prefix);
  }

  // Cluster

  get isLearner(): boolean {
    return this.#deps.cluster.isLearner(this.id);
  }

  /** All members as seen from here. This one is included, and has no connection to itself. */
  get peers(): readonly KnownPeer[] {
    const { cluster, activeSinceMs, findPeerFailure } = this.#deps;
    return cluster.members().map((member) => ({
      ...member,
      isReachable: activeSinceMs(member.id) !== undefined,
      failure: findPeerFailure(member.id),
    }));
  }

  async lineage(): Promise<Lineage> {
    const { cluster, state } = this.#deps;
    const stored = await state.backend.get("meta", lineageKey);
    return findLineage(stored, [...cluster.members().map(({ id }) => id), ...cluster.removedIds()]);
  }

  /** `not_decided` until the members have set one. */
  get clusterVersion(): string {
    return this.#deps.cluster.version ?? "not_decided";
  }

  /** The storage version reported by members from 3.6 on; undefined before the cluster has a version. */
  get storageVersion(): string | undefined {
    return storageVersionOf(this.#deps.cluster.version);
  }

  /**
   * The version reported to other members: 3.7.4, but the cluster's own version after a downgrade. Upstream leaders
   * consider a downgrade complete when all members report the target.
   */
  get apparentVersion(): string {
    const { cluster, ownVersion } = this.#deps;
    return hasReachedTarget(cluster.versions) ? cluster.versions.downgrade.targetVersion : ownVersion;
  }

  get downgrade(): Downgrade {
    return this.#deps.cluster.versions.downgrade;
  }

  // Operation

  get dataCondition(): DataCondition {
    return this.#deps.repair?.condition ?? { ...intact, repairs: [] };
  }

  get diskTrouble(): string | undefined {
    return this.#deps.diskTrouble();
  }

  /** Both the apply loop and the disk make progress: the watchdog checks this every few seconds. */
  get isAlive(): boolean {
    return this.#deps.isAlive();
  }

  /** When the WAL write in progress began; undefined if there is none. */
  get writingSinceMs(): MonotonicMs | undefined {
    return this.#deps.writingSinceMs();
  }

  /** Why its disk or its event loop is too slow for a leader; undefined if they are not. */
  get slowness(): string | undefined {
    return this.#deps.slowness();
  }

  /** @throws {EtcdError} see `moveLeader` */
  moveLeader(target: bigint): Promise<void> {
    return moveLeader({ ...this.#deps, ownId: this.id }, target);
  }

  /** Never 0: etcdctl 3.6 divides by it. */
  get sizeBytes(): number {
    return Math.max(this.#deps.state.store.sizeBytes, emptyStoreBytes);
  }

  get sizeInUseBytes(): number {
    return Math.max(this.#deps.state.store.sizeInUseBytes, emptyStoreInUseBytes);
  }

  /** The store's quota; negative: none. */
  get quotaBytes(): number {
    return this.#deps.state.quota.limitBytes;
  }

  /** Returns the space of removed data to the file system. */
  async defragment(): Promise<void> {
    const { state } = this.#deps;
    const { etcd_disk_defrag_inflight, etcd_disk_backend_defrag_duration_seconds } = state.metrics;
    etcd_disk_defrag_inflight.inc();
    try {
      await state.backend.commit();
      await this.#timed(state.backend.defragment(), etcd_disk_backend_defrag_duration_seconds);
    } finally {
      etcd_disk_defrag_inflight.dec();
    }
  }

  /** For health checks: resolves when a read succeeds. */
  async checkRead({ serializable }: { readonly serializable: boolean }): Promise<void> {
    if (!serializable) await this.#deps.barrier.wait();
    this.keyState("");
  }

  get earlyElection(): MemberComponents["earlyElection"] {
    return this.#deps.earlyElection;
  }

  /** `listener` runs once, when there has been no leader for a while. Returns an unsubscribe function. */
  onLeaderLoss(listener: () => void): () => void {
    return this.#deps.onLeaderLoss(listener);
  }

  /** Deletes a key even if the call that requested it has ended. */
  deleteKey(key: Buffer, who?: Identity): Promise<DeleteRangeResult> {
    return this.deleteRange(DeleteRangeRequest.create({ key }), who);
  }
}

function rethrowForClient(error: unknown): never {
  throw clientError(error);
}

function isReadOnly(request: etcdserverpb.TxnRequest): boolean {
  return [...request.success, ...request.failure].every((op) => op.requestRange !== undefined);
}
