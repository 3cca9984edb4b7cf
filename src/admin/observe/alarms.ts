import { etcdserverpb } from "../../wire/protobuf/index.ts";

/**
 * Parses an entry of the errors in a member's status; undefined if it is not an alarm. Unlike the Alarm call, a status
 * adds no entry to the raft log.
 */
export function parseAlarm(error: string): etcdserverpb.AlarmMember | undefined {
  const [, id = "0", name] = /^(?:memberID: ?(\d+) +)?alarm: ?(NOSPACE|CORRUPT) *$/.exec(error) ?? [];
  if (name === undefined) return undefined;
  const alarm = etcdserverpb.AlarmType[name as "NOSPACE" | "CORRUPT"];
  return etcdserverpb.AlarmMember.create({ memberId: BigInt(id), alarm });
}
