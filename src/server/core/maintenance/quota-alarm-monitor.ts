import {
  afterAbout,
  type Clock,
  errorMessage,
  formatHexId,
  type Logger,
  type Timer,
} from "../../../platform/base/index.ts";
import { etcdserverpb } from "../../../wire/protobuf/index.ts";
import type { PeerQueries, QuotaReport } from "../../peer/index.ts";
import type { LiveState } from "../state-machine/live-state.ts";
import { disarmPercent, type QuotaAlarm } from "./quota-alarm.ts";

const { AlarmAction, AlarmRequest, AlarmType } = etcdserverpb;

export const quotaCheckIntervalMs = 3_000;

interface QuotaMonitorDeps {
  readonly ownId: bigint;
  readonly raft: { readonly isLeader: boolean; readonly term: number };
  readonly cluster: { members(): readonly { readonly id: bigint; readonly name: string }[] };
  readonly state: { readonly alarms: Pick<LiveState["alarms"], "list"> };
  readonly quotaAlarm: Pick<QuotaAlarm, "report">;
  readonly queries: Pick<PeerQueries, "quota">;
  readonly alarms: { request(request: etcdserverpb.AlarmRequest): Promise<unknown> };
  readonly clock: Clock;
  readonly logger: Logger;
}

interface MemberReport {
  readonly id: bigint;
  readonly name: string;
  readonly report: QuotaReport | undefined;
}

/** The leader disarms the NOSPACE alarms that quotas have raised, once every member has room again. */
export class QuotaAlarmMonitor {
  readonly #deps: QuotaMonitorDeps;
  #timer: Timer | undefined;
  #isStopped = false;
  #loggedObstacle: string | undefined;

  constructor(deps: QuotaMonitorDeps) {
    this.#deps = deps;
    this.#arm();
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  #arm(): void {
    if (this.#isStopped) return;
    const { clock, logger } = this.#deps;
    this.#timer = afterAbout(clock, quotaCheckIntervalMs, () => {
      void this.#check()
        .catch((error: unknown) => {
          if (!this.#isStopped) logger.warn("failed to disarm alarm", { alarm: "NOSPACE", error: errorMessage(error) });
        })
        .finally(() => this.#arm());
    });
  }

  async #check(): Promise<void> {
    const { raft, cluster, state, alarms, logger } = this.#deps;
    const { term } = raft;
    const raised = state.alarms.list(AlarmType.NOSPACE);
    if (!raft.isLeader || raised.length === 0) {
      this.#loggedObstacle = undefined;
      return;
    }
    const reports = await Promise.all(cluster.members().map((member) => this.#query(member)));
    const obstacle = findObstacle(raised, reports);
    if (obstacle !== undefined) {
      if (obstacle !== this.#loggedObstacle) logger.info("the NOSPACE alarm stays", { reason: obstacle });
      this.#loggedObstacle = obstacle;
      return;
    }
    for (const alarm of raised) {
      const isLeader = !this.#isStopped && raft.isLeader && raft.term === term;
      const areAllChecked = cluster.members().every((member) => reports.some(({ id }) => id === member.id));
      // An alarm that was disarmed and raised again is another object. If that happens after the proposal, the next
      // write beyond the quota is rejected all the same, and raises it once more.
      if (!isLeader || !areAllChecked || !state.alarms.list(AlarmType.NOSPACE).includes(alarm)) return;
      await alarms.request(AlarmRequest.create({ ...alarm, action: AlarmAction.DEACTIVATE }));
      logger.info("disarmed the NOSPACE alarm, because all members are well below their quota", {
        from: formatHexId(alarm.memberId),
      });
    }
  }

  async #query({ id, name }: Omit<MemberReport, "report">): Promise<MemberReport> {
    const { ownId, quotaAlarm, queries } = this.#deps;
    const report = id === ownId ? quotaAlarm.report() : await queries.quota?.(id).catch(() => undefined);
    return { id, name: name || formatHexId(id), report };
  }
}

/** Any alarm stops all writes, so either all of them end or none. */
function findObstacle(
  raised: readonly etcdserverpb.AlarmMember[],
  reports: readonly MemberReport[],
): string | undefined {
  const names = (some: readonly MemberReport[]): string => some.map(({ name }) => name).join(", ");
  const unknown = reports.filter(({ report }) => report === undefined);
  if (unknown.length > 0) {
    return `no report from ${names(unknown)}; every member must be running with --auto-disarm-quota-alarm`;
  }
  const foreign = raised.find(({ memberId }) => !reports.find(({ id }) => id === memberId)?.report?.ownsAlarm);
  if (foreign !== undefined) {
    return `the alarm of ${formatHexId(foreign.memberId)} is not known to come from a member's full database; end it with etcdctl alarm disarm`;
  }
  const full = reports.filter(({ report }) => !report!.hasRoom);
  return full.length === 0 ? undefined : `more than ${disarmPercent}% of the quota is in use on ${names(full)}`;
}
