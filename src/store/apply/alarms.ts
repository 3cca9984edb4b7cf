import { enumName, etcdserverpb } from "../../wire/protobuf/index.ts";
import type { ReplicatedState } from "./replicated-state.ts";

const { AlarmAction, AlarmType } = etcdserverpb;
type AlarmList = readonly etcdserverpb.AlarmMember[];

export function applyAlarm(state: ReplicatedState, request: etcdserverpb.AlarmRequest): AlarmList {
  switch (request.action) {
    case AlarmAction.GET:
      return state.alarms.list(request.alarm);
    case AlarmAction.ACTIVATE:
      if (request.alarm === AlarmType.NONE) return [];
      return reportAlarms(state, "raised", state.alarms.activate(request.memberId, request.alarm));
    case AlarmAction.DEACTIVATE:
      return reportAlarms(state, "disarmed", state.alarms.deactivate(request.memberId, request.alarm));
    default:
      return [];
  }
}

/** Logs the change and updates the metric: operators look for alarms in every member's log and dashboard. */
function reportAlarms(
  { logger, metrics }: ReplicatedState,
  change: "raised" | "disarmed",
  alarms: AlarmList,
): AlarmList {
  for (const { memberId, alarm } of alarms) {
    const name = enumName(AlarmType, alarm);
    const from = memberId.toString(16);
    logger.warn(`alarm ${change}`, { alarm: name, from });
    metrics.etcd_debugging_server_alarms.labels(from, name).set(change === "raised" ? 1 : 0);
  }
  return alarms;
}
