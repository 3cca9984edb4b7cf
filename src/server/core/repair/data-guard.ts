import { EtcdError } from "../../../platform/base/index.ts";
import { etcdserverpb } from "../../../wire/protobuf/index.ts";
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
  formatReplaceRemedy,
  listAddresses,
  RepairNeededError,
  restoreRemedy,
} from "./data-fault.ts";
import { confirmationsMin, firstCheckMsMax, hashBytesPerInterval, retryMsMin } from "./limits.ts";
import { intact } from "./repair.ts";
import { Scrubber, type ScrubberDeps } from "./scrubber.ts";
import { findMajority, type Surveyor, surveyMembers } from "./survey.ts";

const { AlarmAction, AlarmRequest, AlarmType } = etcdserverpb;

interface DataGuardDeps extends Omit<ScrubberDeps, "writeEntry"> {
  readonly log: OpenedLog;
  readonly cluster: Cluster;
  readonly proposer: Proposer;
  readonly barrier: ReadBarrier;
  readonly raft: Pick<RaftView, "isLeader">;
  readonly leadership: Pick<Leadership, "handOver">;
}

const restartRemedy = "rebuild its backend: systemctl restart etcd";

/**
 * Checks the data of a running member, by scrubbing its files and comparing hashes with the other members. Depending on
 * the fault, it renews the WAL, requests a restart for a repair, or raises the CORRUPT alarm.
 */
export class DataGuard {
  readonly #deps: DataGuardDeps;
  readonly #surveyor: Surveyor;
  readonly #scrubber: Scrubber;
  readonly #repairDue = Promise.withResolvers<DataFault>();
  #dueMs: number;
  #retryMs = retryMsMin;
  /** Comparisons that have found a difference since a majority last confirmed the data. */
  #differences = 0;
  /** The damage that the last check has dealt with. */
  #knownDamage: Error | string | undefined;
  #isChecking = false;
  #isStarted = false;
  #isStopped = false;

  constructor(deps: DataGuardDeps) {
    const { clock, sources } = deps.repair.deps;
    this.#deps = deps;
    this.#surveyor = { ...deps.log.identity, sources };
    this.#scrubber = new Scrubber({ ...deps, writeEntry: () => this.#requestAlarm(AlarmAction.GET) });
    const firstMs = Number.isFinite(this.#pauseMs) ? Math.min(this.#pauseMs, firstCheckMsMax) : Infinity;
    this.#dueMs = clock.monotonicMs() + (deps.repair.journal.ownsAlarm ? 0 : firstMs);
  }

  /** Resolves if the member must stop, and start again with this fault. */
  get repairDue(): Promise<DataFault> {
    return this.#repairDue.promise;
  }

  /** Call it once the member has replayed its log, and so knows the other members. */
  start(): void {
    this.#isStarted = true;
  }

  tick(): void {
    const { repair, state } = this.#deps;
    if (!this.#isStarted || this.#isStopped) return;
    this.#scrubber.tick();
    if (this.#isChecking) return;
    const damage = this.#scrubber.logDamage ?? state.backend.damage;
    if (damage === this.#knownDamage && repair.deps.clock.monotonicMs() < this.#dueMs) return;
    this.#knownDamage = damage;
    void this.#check();
  }

  stop(): void {
    this.#isStopped = true;
    this.#scrubber.stop();
  }

  /** Turns a fatal error into a `RepairNeededError` if other members can repair its cause. */
  explain(error: unknown): unknown {
    const kind = classifyFailure(error);
    if (kind === undefined || !this.#deps.repair.deps.isAutomatic) return error;
    const fault = this.#describeFault(kind, describeDamage(error));
    return fault.peers.length === 0 ? error : new RepairNeededError(fault);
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
    const { clock, logger } = repair.deps;
    this.#isChecking = true;
    try {
      const { damage } = state.backend;
      if (this.#scrubber.logDamage !== undefined) await this.#renewLog(this.#scrubber.logDamage);
      else if (damage !== undefined) await this.#handleDamage(describeDamage(damage));
      else await this.#compare();
    } catch (error) {
      // The lack of a quorum is reported elsewhere.
      const isExpected = this.#isStopped || error instanceof EtcdError;
      if (!isExpected) logger.warn("could not check the data", { error: String(error) });
    }
    const isSettled = this.#knownDamage === undefined && this.#differences === 0 && !repair.journal.ownsAlarm;
    this.#dueMs = clock.monotonicMs() + (isSettled ? this.#pauseMs : Math.min(this.#retryMs, this.#pauseMs));
    this.#retryMs = isSettled ? retryMsMin : Math.min(2 * this.#retryMs, firstCheckMsMax);
    this.#isChecking = false;
  }

  #renewLog(cause: string): Promise<void> {
    this.#deps.repair.report({ state: "damaged", detail: `it replaces a part of its WAL: ${cause}`, remedy: "" });
    return this.#scrubber.renewLog();
  }

  /**
   * Handles a damaged backend. Checksums prevent damaged data from reaching clients, so the member keeps running until
   * the other members form an intact majority without it. Only then does it restart for a repair.
   */
  async #handleDamage(cause: string): Promise<void> {
    const { repair, cluster, raft, leadership } = this.#deps;
    const report = (reason: string, remedy: string): void =>
      repair.report({ state: "damaged", detail: `${cause}; ${reason}`, remedy });
    if (repair.condition.state === "intact") report("it asks the other members", "");
    const survey = await surveyMembers(cluster.members(), this.#surveyor);
    if (survey === "mixed") return report("not all members support automatic repair", restartRemedy);
    const usable = survey.respondents.filter((one) => !one.report.isDamaged);
    // Give up leadership, as a damaged leader cannot send a snapshot to a lagging member that the majority may need.
    if (raft.isLeader && usable.length > 0) leadership.handOver(usable[0]!.member.id);
    const canFetch = usable.some((one) => one.report.sendsStore);
    const rebuildRemedy = canFetch
      ? restartRemedy
      : formatReplaceRemedy(
          repair.deps.name,
          usable.map(({ member }) => member),
        );
    const damagedVoters = survey.respondents.length - usable.length + (survey.own?.isLearner ? 0 : 1);
    if (survey.voters - damagedVoters < survey.quorum) {
      const lastRemedy = damagedVoters === survey.voters ? restoreRemedy : "start the other members";
      report("no majority has intact data", usable.length > 0 ? rebuildRemedy : lastRemedy);
      return this.#raiseAlarm();
    }
    const waits = "its repair waits for a majority that agrees";
    if (usable.length < survey.quorum) return report(waits, "start the other members");
    if (!canFetch) return report("with users enabled, a repair needs peer certificates", rebuildRemedy);
    if (!repair.deps.isAutomatic) return report("automatic repair is off", rebuildRemedy);
    // If the others differ, they raise the alarm themselves.
    if (typeof (await findMajority(survey, this.#surveyor)) === "string") return report(waits, "");
    if (this.#deps.state.backend.damage !== undefined) this.#restart("damaged", cause);
  }

  async #compare(): Promise<void> {
    const { repair, cluster, state, barrier } = this.#deps;
    if (repair.condition.state === "damaged") repair.report(intact);
    const result = await compareData(cluster.members(), {
      ...this.#surveyor,
      state,
      catchUp: async () => barrier.wait(),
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
    const remedy = `start any member that is down; if all of them run and still differ, ${restoreRemedy}`;
    repair.report({ state: "disputed", detail: result.detail, remedy });
    return this.#raiseAlarm();
  }

  #restart(kind: DataFault["kind"], cause: string): void {
    if (this.#isStopped) return;
    this.stop();
    this.#repairDue.resolve(this.#describeFault(kind, cause));
  }

  #describeFault(kind: DataFault["kind"], cause: string): DataFault {
    const others = this.#deps.cluster.members().filter(({ id }) => id !== this.#surveyor.memberId);
    return { kind, cause, peers: listAddresses(others) };
  }

  async #raiseAlarm(): Promise<void> {
    const { repair, state, cluster } = this.#deps;
    const { memberId } = this.#surveyor;
    const isRaised = state.alarms.list(AlarmType.CORRUPT).some((alarm) => alarm.memberId === memberId);
    if (isRaised || cluster.isLearner(memberId)) return;
    await repair.journal.setOwnsAlarm(true);
    await this.#requestAlarm(AlarmAction.ACTIVATE);
  }

  /**
   * Clears the CORRUPT alarm only if this class raised it. An alarm from an operator or from one of upstream's
   * corruption checks stays active, as it does in upstream.
   */
  async #disarmAlarm(): Promise<void> {
    const { journal } = this.#deps.repair;
    if (!journal.ownsAlarm) return;
    await this.#requestAlarm(AlarmAction.DEACTIVATE);
    await journal.setOwnsAlarm(false);
  }

  #requestAlarm(action: etcdserverpb.AlarmAction): Promise<unknown> {
    const alarm = AlarmRequest.create({ action, memberId: this.#surveyor.memberId, alarm: AlarmType.CORRUPT });
    return this.#deps.proposer.request({ alarm });
  }
}
