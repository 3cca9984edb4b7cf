import { assert, EtcdError, isUnreadable } from "../../../platform/base/index.ts";
import { hasV2Keys } from "../../../store/v2store/index.ts";
import { etcdserverpb } from "../../../wire/protobuf/index.ts";
import type { DataPosition } from "../../peer/index.ts";
import type { OpenedLog } from "../consensus/opened-log.ts";
import type { Proposer } from "../consensus/proposer.ts";
import type { RaftView } from "../consensus/raft-view.ts";
import type { ReadBarrier } from "../consensus/read-barrier.ts";
import type { Leadership } from "../leadership/leadership.ts";
import type { Cluster } from "../membership/cluster.ts";
import { compareData } from "./compare-data.ts";
import {
  classifyFailure,
  type DataFault,
  describeDamage,
  isMalformed,
  listAddresses,
  RepairNeededError,
} from "./data-fault.ts";
import { decide, isBeyondRepair } from "./decide.ts";
import { describeObstacle, restoreRemedy } from "./describe-decision.ts";
import type { ClusterFacts, Facts } from "./facts.ts";
import { findReplayable } from "./find-replayable.ts";
import { findRepairSpace } from "./inspect-data.ts";
import { confirmationsMin, firstCheckMsMax, hashBytesPerInterval, retryMsMin } from "./limits.ts";
import { intact } from "./repair.ts";
import { type Schedule, Scrubber, type ScrubberDeps } from "./scrubber.ts";
import type { Surveyor } from "./survey.ts";
import { surveyCluster } from "./survey-cluster.ts";

const { AlarmAction, AlarmRequest, AlarmType } = etcdserverpb;

interface DataGuardDeps extends Omit<ScrubberDeps, "writeEntry"> {
  readonly log: OpenedLog;
  readonly cluster: Cluster;
  readonly proposer: Proposer;
  readonly barrier: ReadBarrier;
  readonly raft: Pick<RaftView, "isLeader" | "leader">;
  readonly leadership: Pick<Leadership, "transferLeadership">;
  position(): DataPosition;
}

/**
 * Checks the data of a running member, by scrubbing its files and comparing hashes with the other members. Depending on
 * the fault, it renews the WAL, requests a restart for a repair, or raises the CORRUPT alarm.
 */
export class DataGuard {
  readonly #deps: DataGuardDeps;
  readonly #surveyor: Surveyor;
  readonly #scrubber: Scrubber;
  readonly #repairDue = Promise.withResolvers<DataFault>();
  #state: Schedule | { readonly kind: "new" } = { kind: "new" };
  #retryMs = retryMsMin;
  /** Comparisons that have found a difference since a majority last confirmed the data. */
  #differences = 0;

  constructor(deps: DataGuardDeps) {
    this.#deps = deps;
    this.#surveyor = { ...deps.log.identity, sources: deps.repair.deps.sources };
    this.#scrubber = new Scrubber({ ...deps, writeEntry: () => this.#requestAlarm(AlarmAction.GET) });
  }

  /** Resolves if the member must stop, and start again with this fault. */
  get repairDue(): Promise<DataFault> {
    return this.#repairDue.promise;
  }

  /** Call it once the member has replayed its log, and so knows the other members. */
  start(): void {
    const firstMs = Number.isFinite(this.#pauseMs) ? Math.min(this.#pauseMs, firstCheckMsMax) : Infinity;
    this.#wait(this.#isSettled ? firstMs : 0);
  }

  tick(): void {
    const state = this.#state;
    if (state.kind === "new") return;
    this.#scrubber.tick();
    this.#forgetRebuild();
    this.#deps.repair.kept.poll(this.#deps.repair.deps.clock.monotonicMs());
    if (state.kind !== "waiting") return;
    // New damage does not wait for the next comparison.
    const isUrgent = this.#retryMs === retryMsMin && !this.#isSettled;
    if (isUrgent || this.#deps.repair.deps.clock.monotonicMs() >= state.dueMs) void this.#check();
  }

  stop(): void {
    this.#state = { kind: "stopped" };
    this.#scrubber.stop();
  }

  /** Turns a fatal error into a `RepairNeededError` if its cause is in the data. */
  explain(error: unknown): unknown {
    const { isAutomatic, fault: previous } = this.#deps.repair.deps;
    const kind = classifyFailure(error);
    if (kind === undefined || (!isAutomatic && kind !== "conflict")) return error;
    const cause = describeDamage(error);
    // Damage that the last start could not find would otherwise restart the member for ever.
    const isRepeated = cause === previous?.cause && !isUnreadable(error);
    const isHidden = kind === "damaged" && (isRepeated || isMalformed(error));
    return new RepairNeededError({ kind, cause, peers: listAddresses(this.#others), isFatal: true, isHidden });
  }

  /** An applied entry stays in the log, so the doubt about a rebuilt WAL has ended for good. */
  #forgetRebuild(): void {
    const { record, deps } = this.#deps.repair;
    const { rebuilt } = record.state;
    if (rebuilt === undefined || this.#isStopped || this.#deps.state.backend.consistentIndex.term < rebuilt.term)
      return;
    record.update({ rebuilt: undefined }).catch((error: unknown) => {
      deps.logger.warn("failed to record that the WAL is complete", { error: String(error) });
    });
  }

  get #isStopped(): boolean {
    return this.#state.kind === "stopped";
  }

  get #isSettled(): boolean {
    const { repair, state } = this.#deps;
    const damage = this.#scrubber.logDamage ?? state.backend.damage;
    return damage === undefined && repair.isIntact && this.#differences === 0 && !repair.record.ownsAlarm("CORRUPT");
  }

  get #others(): Facts["others"] {
    return this.#deps.cluster.members().filter(({ id }) => id !== this.#surveyor.memberId);
  }

  #wait(pauseMs: number): void {
    assert(this.#state.kind !== "waiting", "one check is scheduled at a time");
    if (!this.#isStopped)
      this.#state = { kind: "waiting", dueMs: this.#deps.repair.deps.clock.monotonicMs() + pauseMs };
  }

  /**
   * The pause between two comparisons. Each member hashes its store once for its own comparison and once for every
   * other member's, so the pause grows with the size of the store and the number of members.
   */
  get #pauseMs(): number {
    const { repair, state, cluster } = this.#deps;
    const { checkIntervalMs } = repair.deps;
    if (checkIntervalMs <= 0) return Infinity;
    return checkIntervalMs * Math.max(1, (state.store.sizeBytes * cluster.members().length) / hashBytesPerInterval);
  }

  async #check(): Promise<void> {
    const { repair, state } = this.#deps;
    const { logger } = repair.deps;
    this.#state = { kind: "checking" };
    try {
      await this.#scrubber.recheck();
      const { damage } = state.backend;
      if (damage !== undefined) await this.#handleDamage(describeDamage(damage));
      const { logDamage } = this.#scrubber;
      if (logDamage !== undefined && !this.#isStopped) await this.#renewLog(logDamage);
      else if (damage === undefined) await this.#compare();
    } catch (error) {
      // The lack of a quorum is reported elsewhere.
      const isExpected = this.#isStopped || error instanceof EtcdError;
      if (!isExpected) logger.warn("could not check the data", { error: String(error) });
    }
    this.#wait(this.#isSettled ? this.#pauseMs : Math.min(this.#retryMs, this.#pauseMs));
    this.#retryMs = this.#isSettled ? retryMsMin : Math.min(2 * this.#retryMs, firstCheckMsMax);
  }

  #renewLog(cause: string): Promise<void> {
    const { repair } = this.#deps;
    if (repair.isIntact)
      repair.report({ state: "damaged", detail: `it replaces a part of its WAL: ${cause}`, remedy: "" });
    return this.#scrubber.renewLog();
  }

  async #handleDamage(cause: string): Promise<void> {
    const { repair, state, raft, leadership } = this.#deps;
    if (repair.isIntact) repair.report({ state: "damaged", detail: cause, remedy: "" });
    const facts = await this.#gatherFacts(cause);
    // A snapshot from the leader may have replaced the backend meanwhile.
    if (state.backend.damage === undefined || this.#isStopped) return;
    const decision = decide(facts);
    assert(decision.kind !== "start" && decision.kind !== "survey", "damage with all facts is decided");
    // A damaged leader cannot send a snapshot to a lagging member that the majority may need.
    const successor = facts.cluster?.quorum?.intact[0];
    if (raft.isLeader && successor !== undefined) leadership.transferLeadership(successor.id);
    if (decision.kind === "repair") {
      // Only the running member has what its damaged WAL has lost, so that is renewed first.
      if (this.#scrubber.logDamage === undefined) this.#restart("damaged", cause);
      return;
    }
    repair.report(describeObstacle(decision, { ...repair.deps, ...facts }));
    if (isBeyondRepair(facts.cluster)) await this.#raiseAlarm();
  }

  async #gatherFacts(cause: string): Promise<Facts> {
    const { repair, state, cluster, log, raft } = this.#deps;
    const { sources } = repair.deps;
    const lastIndex = (await log.files.newestIndex()) ?? 0;
    // Without a snapshot no entry is examined: see `writesV2Key`.
    const mayBeMigrated = lastIndex === 0 && (await hasV2Keys(state.backend).catch(() => true));
    // A damaged WAL is renewed before a replay, and that needs a leader.
    const isLogBlocked = this.#scrubber.logDamage !== undefined && raft.leader === 0n;
    const own: Facts = {
      log: { kind: "intact" },
      position: this.#deps.position(),
      others: this.#others,
      ...repair.policy,
      backend: { kind: "damaged", cause, opens: true },
      replayable: mayBeMigrated || isLogBlocked ? undefined : await findReplayable(repair.deps, lastIndex),
      backendBytes: state.store.sizeBytes,
      freeBytes: await findRepairSpace(repair.deps),
      forcedBy: undefined,
      isRunning: true,
      failures: { local: repair.replayFailure },
      cluster: undefined,
    };
    const isLearner = cluster.isLearner(this.#surveyor.memberId);
    const needsHashes = (assumed: ClusterFacts): boolean => decide({ ...own, cluster: assumed }).kind === "repair";
    const surveyed = await surveyCluster(own, { sources, isLearner, needsHashes });
    // Logs grow during the survey. With its earlier log end, each member would refer the operator to another.
    return { ...own, cluster: surveyed, position: { ...own.position!, last: this.#deps.position().last } };
  }

  async #compare(): Promise<void> {
    const { repair, cluster, state, barrier } = this.#deps;
    if (repair.condition.state !== "disputed") repair.report(intact);
    const result = await compareData(cluster.members(), {
      ...this.#surveyor,
      state,
      catchUp: async () => barrier.wait(),
      writeEntry: () => this.#requestAlarm(AlarmAction.GET),
    });
    if (result.kind === "unknown") return;
    state.metrics.etcd_server_data_checks_total.labels("comparison").inc();
    if (result.kind === "confirmed") {
      this.#differences = 0;
      repair.report(intact);
      return this.#disarmAlarm();
    }
    if (++this.#differences < confirmationsMin) return;
    if (result.kind === "diverged") return this.#restart("diverged", result.detail);
    const remedy = `keep all data directories; start any member that is down; if all of them run and still differ, ${restoreRemedy}`;
    repair.report({ state: "disputed", detail: result.detail, remedy });
    return this.#raiseAlarm();
  }

  #restart(kind: DataFault["kind"], cause: string): void {
    if (this.#isStopped) return;
    this.stop();
    this.#repairDue.resolve({ kind, cause, peers: listAddresses(this.#others) });
  }

  async #raiseAlarm(): Promise<void> {
    const { repair, state, cluster } = this.#deps;
    const { memberId } = this.#surveyor;
    const isRaised = state.alarms.list(AlarmType.CORRUPT).some((alarm) => alarm.memberId === memberId);
    if (isRaised || cluster.isLearner(memberId)) return;
    await repair.record.setOwnAlarm("CORRUPT", true);
    await this.#requestAlarm(AlarmAction.ACTIVATE);
  }

  /**
   * Clears the CORRUPT alarm only if this class raised it. An alarm from an operator or from one of upstream's
   * corruption checks stays active, as it does in upstream.
   */
  async #disarmAlarm(): Promise<void> {
    const { record } = this.#deps.repair;
    if (!record.ownsAlarm("CORRUPT")) return;
    await this.#requestAlarm(AlarmAction.DEACTIVATE);
    await record.setOwnAlarm("CORRUPT", false);
  }

  #requestAlarm(action: etcdserverpb.AlarmAction): Promise<unknown> {
    const alarm = AlarmRequest.create({ action, memberId: this.#surveyor.memberId, alarm: AlarmType.CORRUPT });
    return this.#deps.proposer.request({ alarm });
  }
}
