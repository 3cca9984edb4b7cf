import { etcdError } from "../../../platform/base/index.ts";
import { stallCheckMsMax } from "../../../platform/host/index.ts";
import { noMember, type RaftNode } from "../../../raft/index.ts";
import { mayPropose } from "../../../store/apply/index.ts";
import { createWatchHub, type WatchHub } from "../../../store/watch/index.ts";
import type { DataPosition, DataQuery } from "../../peer/index.ts";
import { ApplyError } from "../consensus/apply-error.ts";
import { EntryApplier } from "../consensus/entry-applier.ts";
import { Proposals } from "../consensus/proposals.ts";
import { Proposer } from "../consensus/proposer.ts";
import { RaftLoop } from "../consensus/raft-loop.ts";
import { createRaft, raftView, readIndexSource } from "../consensus/raft-view.ts";
import { ReadBarrier } from "../consensus/read-barrier.ts";
import { RequestIds } from "../consensus/request-id.ts";
import { Ticker } from "../consensus/ticker.ts";
import { DiskState } from "../health/disk-state.ts";
import { RequestTimers } from "../kv/request-timer.ts";
import { Leadership } from "../leadership/leadership.ts";
import { Maintenance } from "../maintenance/maintenance.ts";
import type { Member } from "../member/member.ts";
import { peerServices } from "../member/peer-services.ts";
import { findOldestVersion } from "../membership/member-versions.ts";
import { Publisher } from "../membership/publisher.ts";
import { Removal } from "../membership/removal.ts";
import { requestTimeoutBaseMs } from "../options/limits.ts";
import type { MemberOptions } from "../options/member-options.ts";
import { Peers } from "../peers/peers.ts";
import type { DataFault } from "../repair/data-fault.ts";
import { DataGuard } from "../repair/data-guard.ts";
import { reportData, reportPosition } from "../repair/data-report.ts";
import { SnapshotManager } from "../snapshots/snapshot-manager.ts";
import { AppliedWait } from "../state-machine/applied-wait.ts";
import { ApplyMeter } from "../state-machine/apply-meter.ts";
import { hashForStore } from "../users/member-users.ts";
import { V2Expiry } from "../v2/expiry.ts";
import { MemberWatches } from "../watches/member-watches.ts";
import { closeState } from "./close-state.ts";
import { ClusterMonitor } from "./cluster-monitor.ts";
import { createMember } from "./create-member.ts";
import { EventDispatcher } from "./event-dispatcher.ts";
import { registerMemberMetrics } from "./member-metrics.ts";
import type { RuntimeDeps } from "./runtime-deps.ts";

export interface RunningMember {
  readonly member: Member;
  /** Resolves once the member is published and can serve clients. */
  readonly ready: Promise<void>;
  /** Resolves if the member must stop because it was removed from the cluster. */
  readonly removed: Promise<void>;
  /** Resolves if the member must stop, and start again with this fault. */
  readonly repairDue: Promise<DataFault> | undefined;
  /** Stops the member. When the promise resolves, everything that the member has acknowledged is on disk. */
  stop(): Promise<void>;
}

/** Wires up a member's components and shuts them down. Their logic is in their own files. */
export class MemberRuntime {
  readonly #options: MemberOptions;
  readonly #deps: RuntimeDeps;
  readonly #dispatcher = new EventDispatcher();
  readonly #timeoutMs: number;
  readonly #ids: RequestIds;
  readonly #disk: DiskState;
  readonly #raft: RaftNode;
  readonly #loop: RaftLoop;
  readonly #applier: EntryApplier;
  readonly #barrier: ReadBarrier;
  readonly #proposer: Proposer;
  readonly #proposals: Proposals;
  readonly #snapshots: SnapshotManager;
  readonly #hub: WatchHub;
  readonly #watches: MemberWatches;
  readonly #maintenance: Maintenance;
  readonly #leadership: Leadership;
  readonly #member: Member;
  readonly #peers: Peers;
  readonly #appliedWait: AppliedWait;
  readonly #monitor: ClusterMonitor;
  readonly #ticker: Ticker;
  readonly #removal: Removal;
  readonly #v2Expiry: V2Expiry;
  readonly #guard: DataGuard | undefined;
  #stopping: Promise<void> | undefined;
  #stopped = false;

  /** Each component is created after those it needs. Events that concern several of them go through `#dispatcher`. */
  constructor(options: MemberOptions, given: RuntimeDeps) {
    // Only raft gets the entries, so that they are freed when it compacts its log.
    const deps = { ...given, log: { ...given.log, persisted: { ...given.log.persisted, entries: [] } } };
    const { clock, log, logger, state, metrics } = deps;
    const { memberId: ownId } = log.identity;
    this.#options = options;
    this.#deps = deps;
    this.#timeoutMs = requestTimeoutBaseMs + 2 * options.electionTimeoutMs;
    this.#ids = new RequestIds(ownId, clock.wallMs());
    this.#disk = new DiskState(logger);
    state.backend.onDiskFull((error) => this.#disk.full("store", error));
    this.#removal = new Removal(clock, logger);
    this.#appliedWait = new AppliedWait(clock, log.persisted.applied);
    this.#raft = createRaft(options, { ...given, lossTerm: given.record.state.rebuilt?.lossTerm ?? 0 });
    this.#loop = new RaftLoop({ raft: this.#raft, wal: log.wal, clock, logger });
    this.#barrier = this.#createBarrier();
    this.#peers = this.#createPeers();
    this.#leadership = this.#createLeadership();
    this.#proposals = new Proposals({
      clock,
      timeoutError: (startedMs) => this.#leadership.timeoutError(startedMs),
      lost: (proposal) => this.#proposer.lost(proposal),
    });
    this.#applier = this.#createApplier();
    this.#proposer = this.#createProposer();
    this.#snapshots = this.#createSnapshots();
    this.#hub = this.#createHub();
    this.#watches = this.#createWatches();
    this.#member = createMember(options, {
      ...deps,
      raft: this.#raft,
      view: raftView(this.#raft, this.#applier),
      loop: this.#loop,
      applier: this.#applier,
      failed: this.#fail,
      proposer: this.#proposer,
      barrier: this.#barrier,
      ids: this.#ids,
      leadership: this.#leadership,
      peers: this.#peers,
      oldestVersion: this.#oldestVersion,
      appliedWait: this.#appliedWait,
      watches: this.#watches,
      disk: this.#disk,
      timeoutMs: this.#timeoutMs,
    });
    this.#maintenance = new Maintenance(options, {
      state,
      clock,
      logger,
      metrics: metrics.etcd,
      member: this.#member,
      quotaAlarm: deps.quotaAlarm,
      revisionsFile: deps.revisionsFile,
      failed: this.#fail,
    });
    this.#monitor = new ClusterMonitor(options, {
      ...deps,
      ownId,
      member: this.#member,
      proposer: this.#proposer,
      barrier: this.#barrier,
      queries: this.#peers.queries,
    });
    this.#v2Expiry = new V2Expiry({
      ...deps,
      raft: this.#member.raft,
      proposer: this.#proposer,
      oldestVersion: this.#oldestVersion,
    });
    this.#guard = this.#createGuard();
    const intervalMs = options.heartbeatIntervalMs;
    const tick = (lateMs: number): void => {
      if (intervalMs <= stallCheckMsMax) metrics.stages.took("queue", lateMs, clock.monotonicMs());
      this.#tick();
    };
    this.#ticker = new Ticker(clock, { intervalMs, tick });
    this.#connect(ownId);
    registerMemberMetrics(metrics.etcd, {
      member: this.#member,
      hub: this.#hub,
      proposals: this.#proposals,
      barrier: this.#barrier,
      state,
      version: options.version,
    });
  }

  /** Connects raft's decisions to the components that carry them out. */
  #connect(ownId: bigint): void {
    this.#loop.connect({
      send: (messages) => this.#peers.send(messages),
      sendSnapshot: (message) => this.#snapshots.send(message),
      saveSnapshot: (snapshot) => this.#snapshots.save(snapshot),
      restoreSnapshot: (snapshot) => this.#snapshots.restore(snapshot),
      applier: this.#applier,
      barrier: this.#barrier,
      roleChanged: (role) => this.#dispatcher.roleChanged(role),
      diskFull: (error) => this.#disk.full("log", error),
      diskFailed: this.#fail,
    });
    this.#dispatcher.connect({
      ownId,
      raft: this.#raft,
      loop: this.#loop,
      state: this.#deps.state,
      cluster: this.#deps.cluster,
      applier: this.#applier,
      barrier: this.#barrier,
      proposals: this.#proposals,
      proposer: this.#proposer,
      snapshots: this.#snapshots,
      maintenance: this.#maintenance,
      leadership: this.#leadership,
      appliedWait: this.#appliedWait,
      peers: this.#peers,
      monitor: this.#monitor,
      removal: this.#removal,
      v2Expiry: this.#v2Expiry,
    });
  }

  #tick(): void {
    this.#peers.tick();
    this.#raft.tick();
    this.#leadership.tick();
    this.#guard?.tick();
    // After a failed transfer the leader accepts proposals again without an election.
    if (this.#raft.canPropose) this.#dispatcher.retryProposals();
    this.#loop.poke();
  }

  #createBarrier(): ReadBarrier {
    const { clock, log } = this.#deps;
    const isAlone = (): boolean => this.#dispatcher.isLoneVoter;
    const source = readIndexSource(this.#raft, { loop: this.#loop, isAlone, failed: this.#fail });
    return new ReadBarrier(source, {
      clock,
      timeoutMs: this.#timeoutMs,
      applied: log.persisted.applied,
      nextId: () => this.#ids.next(),
    });
  }

  /** The services get `#member` through a callback, as it is created later. No request arrives before it exists. */
  #createPeers(): Peers {
    const { cluster, log, clock, random, connect } = this.#deps;
    return new Peers({
      identity: log.identity,
      raft: this.#raft,
      loop: this.#loop,
      clock,
      cluster,
      services: peerServices({
        member: () => this.#member,
        cluster,
        reportData: (query) => this.#reportData(query),
        reportPosition: this.#reportPosition,
        reportQuota: () => this.#deps.quotaAlarm?.report(),
      }),
      connect,
      random,
      ownDelayMs: () => this.#leadership.stalls.delayMs,
      onReport: () => this.#leadership.stalls.tryTransfer(),
      receiveSnapshot: (message, body) => this.#snapshots.receive(message, body),
      interrupted: (id) => {
        if (id === this.#raft.leader) this.#proposals.connectionLost(2 * this.#options.electionTimeoutMs);
      },
      gone: (id) => this.#dispatcher.memberGone(id),
      electionTimeoutMs: this.#options.electionTimeoutMs,
      leaderVanished: (term) => this.#proposals.leaderGone(term),
      leaderDeposed: () => {
        if (!this.#stopped) this.#leadership.earlyElection.begin();
      },
      removed: () => this.#removal.begin(),
      failed: this.#fail,
    });
  }

  #reportData(query: DataQuery): ReturnType<typeof reportData> {
    return reportData(query, {
      ...this.#deps,
      identity: this.#deps.log.identity,
      raft: this.#raft,
      barrier: this.#barrier,
      applier: this.#applier,
      appliedWait: this.#appliedWait,
      timeoutMs: this.#timeoutMs,
    });
  }

  readonly #reportPosition = (): DataPosition =>
    reportPosition({ ...this.#deps, identity: this.#deps.log.identity, raft: this.#raft });

  #createGuard(): DataGuard | undefined {
    const { repair } = this.#deps;
    const parts = {
      proposer: this.#proposer,
      barrier: this.#barrier,
      snapshots: this.#snapshots,
      position: this.#reportPosition,
    };
    return (
      repair &&
      new DataGuard({ ...this.#deps, ...parts, raft: this.#member.raft, leadership: this.#leadership, repair })
    );
  }

  #createLeadership(): Leadership {
    const { log, state, cluster, clock, logger, metrics } = this.#deps;
    return new Leadership(this.#options, {
      ownId: log.identity.memberId,
      raft: this.#raft,
      state,
      cluster,
      clock,
      logger,
      metrics: metrics.etcd,
      peers: this.#peers,
      writingSinceMs: () => this.#loop.writingSinceMs,
      diskFault: () => this.#disk.fault,
      poke: () => this.#loop.poke(),
    });
  }

  #createApplier(): EntryApplier {
    const { state, log, clock, logger, metrics, credentials } = this.#deps;
    const { warnApplyMs } = this.#options;
    const meter = new ApplyMeter({ metrics, clock, logger, warnApplyMs });
    return new EntryApplier({
      state,
      proposals: this.#proposals,
      clock,
      logger,
      hashPassword: (password) => hashForStore(credentials.passwords, password),
      consistentIndex: state.backend.consistentIndex.index,
      appliedIndex: log.persisted.applied,
      appliedTerm: log.persisted.snapshot?.metadata.term ?? 0,
      backendBacklogBytesMax: this.#options.backendBacklogBytesMax,
      hooks: {
        confChange: (entry, isNew) => this.#dispatcher.confChange(entry, isNew),
        applied: (index) => this.#dispatcher.applied(index),
        spaceExhausted: () => this.#maintenance.spaceExhausted(),
        compacted: () => this.#maintenance.compact(),
        raised: (isNew) => this.#dispatcher.revisionRaised(isNew),
        failed: this.#fail,
        took: (request, durationMs, rejection) => meter.took(request, durationMs, rejection),
      },
    });
  }

  #createProposer(): Proposer {
    return new Proposer({
      raft: this.#raft,
      loop: this.#loop,
      proposals: this.#proposals,
      ids: this.#ids,
      clock: this.#deps.clock,
      requestBytesMax: this.#options.requestBytesMax,
      timeoutMs: this.#timeoutMs,
      diskFault: () => this.#disk.fault,
      timers: new RequestTimers(this.#deps.clock, this.#deps.metrics.etcd),
      prioritizesRevocations: this.#options.prioritizesRevocations ?? false,
      isKnownToAll: (fields) => mayPropose(fields, this.#deps.cluster.version),
      applied: () => this.#applier.applied,
      failed: this.#fail,
    });
  }

  #createSnapshots(): SnapshotManager {
    return new SnapshotManager(this.#options, {
      ...this.#deps,
      raft: this.#raft,
      applier: this.#applier,
      peers: this.#peers,
      replaceState: (loaded) => this.#dispatcher.stateReplaced(loaded),
      poke: () => this.#loop.poke(),
      failed: this.#fail,
    });
  }

  #createHub(): WatchHub {
    const { state, log } = this.#deps;
    return createWatchHub({
      store: state.store,
      identity: () => ({ ...log.identity, raftTerm: this.#applier.appliedTerm }),
      requestBytesMax: this.#options.requestBytesMax,
      onLag: () => this.#watches.wake(),
    });
  }

  #createWatches(): MemberWatches {
    const { state, clock, random, metrics } = this.#deps;
    const watches = new MemberWatches({
      hub: this.#hub,
      state,
      clock,
      random,
      metrics: metrics.etcd,
      progressNotifyMs: this.#options.watchProgressNotifyMs,
      failed: this.#fail,
    });
    state.onChanges((_revision, written) => watches.notify(written));
    return watches;
  }

  /** Call this before `start`. @throws {Error} if another member has different data */
  async checkData(): Promise<void> {
    this.#peers.membersChanged();
    await this.#monitor.checkData();
  }

  start(): RunningMember {
    const { cluster, log, clock, logger } = this.#deps;
    this.#dispatcher.started();
    this.#ticker.start();
    this.#leadership.start();
    this.#dispatcher.checkReplayed();
    this.#loop.poke();
    this.#maintenance.start();
    this.#monitor.start();
    const { name, advertiseClientUrls: clientUrls } = this.#options;
    const { identity } = log;
    const catchUp = async (): Promise<void> => {
      // A read without a leader would count as slow or failed in the metrics.
      const hasLeader = await this.#leadership.watch.until((id) => id !== noMember, this.#timeoutMs);
      if (!hasLeader) throw etcdError("NoLeader");
      await this.#barrier.wait();
    };
    const deps = { cluster, identity, proposer: this.#proposer, catchUp, clock, logger };
    const publisher = new Publisher(deps, { name, clientUrls });
    const ready = this.#dispatcher.replayed.then(() => publisher.publish());
    ready.then(
      () => this.#deps.quotaAlarm?.start(),
      () => undefined,
    );
    void this.#dispatcher.replayed.then(() => this.#guard?.start());
    const { due: removed } = this.#removal;
    return { member: this.#member, ready, removed, repairDue: this.#guard?.repairDue, stop: () => this.#stop() };
  }

  #stop(): Promise<void> {
    this.#stopping ??= this.#stopOnce();
    return this.#stopping;
  }

  async #stopOnce(): Promise<void> {
    this.#guard?.stop();
    await this.#leadership.stepDown();
    this.#stopped = true;
    this.#ticker.stop();
    this.#removal.stop();
    this.#maintenance.stop();
    this.#watches.stop();
    this.#monitor.stop();
    this.#v2Expiry.stop();
    this.#leadership.stop();
    this.#proposer.stop();
    this.#barrier.stop();
    this.#snapshots.stopSending();
    const applied = this.#applier.stop();
    await this.#loop.stop();
    await this.#peers.stop();
    await applied;
    await this.#snapshots.stopReceiving();
    this.#maintenance.stopCommits();
    await this.#deps.record.flush();
    await closeState(this.#deps.state, { disk: this.#disk, snapshots: this.#snapshots });
    await this.#deps.log.wal.close();
  }

  readonly #oldestVersion = (): Promise<string | undefined> =>
    findOldestVersion({
      cluster: this.#deps.cluster,
      queries: this.#peers.queries,
      activeSinceMs: (id) => this.#peers.activeSinceMs(id),
    });

  /** State or disk cannot be trusted: nothing more is acknowledged, and the process exits. */
  readonly #fail = (error: unknown): void => {
    // Stopping interrupts background work, which then fails. An entry that fails is a real error at any time.
    if (this.#stopped && !(error instanceof ApplyError)) return;
    this.#disk.failed(error);
    this.#deps.fatal(this.#guard?.explain(error) ?? error);
  };
}
