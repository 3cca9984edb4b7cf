import { etcdError } from "../../../platform/base/index.ts";
import { isNewer } from "../../../store/membership/index.ts";
import { etcdserverpb } from "../../../wire/protobuf/index.ts";
import type { Proposer } from "../consensus/proposer.ts";
import type { QuotaAlarm } from "../maintenance/quota-alarm.ts";
import type { LiveState } from "../state-machine/live-state.ts";

const { AlarmAction, AlarmMember, AlarmRequest, AlarmType } = etcdserverpb;
type Alarms = readonly etcdserverpb.AlarmMember[];

interface AlarmDeps {
  /** This member's id. */
  readonly id: bigint;
  readonly state: { readonly alarms: Pick<LiveState["alarms"], "list"> };
  readonly cluster: { readonly version: string | undefined };
  readonly proposer: Pick<Proposer, "request">;
  readonly quotaAlarm?: Pick<QuotaAlarm, "raise"> | undefined;
  /** Why writes cannot be persisted right now; undefined if they can. */
  diskFault(): string | undefined;
}

/** Reads and raises the cluster's alarms. */
export class MemberAlarms {
  readonly #deps: AlarmDeps;

  constructor(deps: AlarmDeps) {
    this.#deps = deps;
  }

  /**
   * Serves an alarm request. While the disk cannot be written, a GET bypasses the log, so that an operator can still
   * see the reason.
   * @throws {EtcdError}
   */
  async request(request: etcdserverpb.AlarmRequest): Promise<Alarms> {
    const { cluster, diskFault, proposer } = this.#deps;
    if (request.action === AlarmAction.GET && diskFault() !== undefined) {
      return this.active().filter(({ alarm }) => request.alarm === AlarmType.NONE || alarm === request.alarm);
    }
    // Upstream 3.5 panics when it applies the activation of an unknown alarm.
    const isKnown = Object.values<number>(AlarmType).includes(request.alarm);
    const isSafe = isKnown || isNewer(cluster.version ?? "", "3.5.0");
    if (request.action === AlarmAction.ACTIVATE && !isSafe) throw etcdError("NotCapable");
    return proposer.request({ alarm: request });
  }

  /** The alarms that apply to all members. */
  replicated(): Alarms {
    return this.#deps.state.alarms.list(AlarmType.NONE);
  }

  /** The cluster's alarms, plus NOSPACE for this member while its disk is full, which no log entry can record. */
  active(): Alarms {
    const { id, diskFault } = this.#deps;
    const alarms = this.replicated();
    const isRaised = alarms.some((a) => a.alarm === AlarmType.NOSPACE && a.memberId === id);
    if (diskFault() === undefined || isRaised) return alarms;
    return [...alarms, AlarmMember.create({ memberId: id, alarm: AlarmType.NOSPACE })];
  }

  /**
   * Raises an alarm unless it is already active. Only the quota raises NOSPACE this way.
   * @param memberId - the affected member, or 0n for the whole cluster
   * @throws {EtcdError}
   */
  async raise(alarm: etcdserverpb.AlarmType, memberId = this.#deps.id): Promise<void> {
    const raised = this.#deps.state.alarms.list(alarm);
    if (raised.some((one) => one.memberId === memberId)) return;
    const propose = () => this.request(AlarmRequest.create({ action: AlarmAction.ACTIVATE, memberId, alarm }));
    const quotaAlarm = alarm === AlarmType.NOSPACE ? this.#deps.quotaAlarm : undefined;
    await (quotaAlarm?.raise(propose) ?? propose());
  }
}
