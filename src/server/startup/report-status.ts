import { applianceVersion, type Clock } from "../../platform/base/index.ts";
import type { SystemdNotify } from "../../platform/host/index.ts";
import { etcdserverpb } from "../../wire/protobuf/index.ts";
import type { Member } from "../core/index.ts";

const { AlarmType } = etcdserverpb;

/** How often the status in `systemctl status` is updated. */
const intervalMs = 1_000;

/**
 * Keeps the status line of the service manager current: problems first, then role, leader, revision, size, and the
 * running release, which after an upgrade is not the installed one.
 */
export function reportStatus(
  member: Member,
  { clock, notify }: { readonly clock: Clock; readonly notify: SystemdNotify },
): void {
  let reported = "";
  const report = (): void => {
    const line = statusLine(member);
    if (line !== reported) notify.status(line);
    reported = line;
    clock.after(intervalMs, report);
  };
  report();
}

export function statusLine(member: Member): string {
  const { raft } = member;
  const role = raft.isLeader ? "leader" : "follower";
  const leader = raft.leader === 0n ? "no leader" : `leader ${raft.leader.toString(16)}`;
  const size = (member.sizeBytes / (1024 * 1024)).toFixed(1);
  const facts = [role, leader, `revision ${member.header().revision}`, `db ${size} MiB`];
  return [...writeBlockers(member), ...facts, `version ${applianceVersion}`].join(", ");
}

/** Conditions that block writes. */
function writeBlockers({ alarms, diskTrouble }: Member): string[] {
  if (diskTrouble !== undefined) return [`NOT WRITING: ${diskTrouble}`];
  return alarms.active().map(({ alarm, memberId }) => {
    const on = `member ${memberId.toString(16)}`;
    return alarm === AlarmType.NOSPACE
      ? `REFUSING WRITES: the store of ${on} has reached its quota`
      : `REFUSING WRITES: ${on} has damaged data`;
  });
}
