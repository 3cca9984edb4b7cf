import { formatGoDuration } from "../../../platform/base/index.ts";
import { AdminError } from "../../error.ts";
import { findLeader, type MemberReport } from "../../observe/member-report.ts";
import type { Reporter } from "../../reporter.ts";
import { system } from "../../system.ts";
import { type RestartLock, withRestartLock } from "../restart-lock.ts";
import type { Step } from "../steps.ts";
import { validateVersionChange } from "../versions.ts";
import type { Context } from "./context.ts";

/** Restarts a member under the restart lock once all are healthy, and checks its version and its data afterwards. */
export interface RestartMember {
  readonly kind: "restart-member";
  readonly member: MemberReport;
  /** Whether all data are compared first. An earlier run may have ended before a comparison, or because of one. */
  readonly comparesAll: boolean;
}

export function restartMemberStep(planned: RestartMember, context: Context): Step {
  const { member } = planned;
  const how = context.restarter.commandFor(member) ?? "manually, on its machine";
  const before = member.status!.leader === member.id ? "transfer leadership and " : "";
  return {
    text: `${before}restart ${member.shown}: ${how}`,
    stops: context.restarter.findUnit(member),
    async run(reporter) {
      const locking = { access: context.access, timeoutMs: context.options.waitMs };
      // Nobody holds the lock for a member that is down anyway. Only the check under the lock makes the restart safe.
      await context.access.waitUntilHealthy(locking.timeoutMs);
      return withRestartLock(locking, (lock) => restartOne(planned, { ...context, lock, reporter }));
    },
  };
}

async function restartOne(
  { member, comparesAll }: RestartMember,
  context: Context & { readonly lock: RestartLock; readonly reporter: Reporter },
): Promise<string> {
  const { access, restarter, lock, reporter } = context;
  const timeoutMs = context.options.waitMs;
  if (comparesAll) await compareData(await access.waitUntilHealthy(timeoutMs), { access, timeoutMs });
  const members = await access.waitUntilHealthy(timeoutMs);
  const present = members.find(({ id }) => id === member.id);
  if (present === undefined) return "it is no longer a member";
  const voters = members.filter(({ isLearner }) => !isLearner);
  if (findLeader(members)?.id === member.id && voters.length > 1) {
    await access.transferLeadership(present, members);
  }
  const cluster = await access.clusterVersion(present.endpoint!);
  // A start since the plan, such as after a crash, must not pass for this restart, which may still be to come.
  const { startedAtSeconds } = await access.getProcessInfo(member);
  const beganMs = system().monotonicMs();
  lock.confirm();
  await restarter.restart(member, reporter);
  const process = await access.waitForRestart(member, startedAtSeconds, timeoutMs);
  const after = await access.waitUntilHealthy(timeoutMs);
  const tookMs = system().monotonicMs() - beganMs;
  const returned = after.find(({ id }) => id === member.id)!;
  const { version } = returned.status!;
  const step = { from: member.status!.version, to: version, cluster, ...process };
  const problem = validateVersionChange(step);
  if (problem !== undefined) {
    throw new AdminError(`${problem}; the others were not restarted`);
  }
  const other = after.find(({ id, isLearner }) => id !== member.id && !isLearner);
  const same = other && (await compareData([returned, other], { access, timeoutMs }));
  const took = `back after ${formatGoDuration(Math.round(tookMs))}`;
  const release = process.release === undefined ? version : `${process.release} (etcd ${version})`;
  return [took, `version ${release}`, ...(same === undefined ? [] : [same])].join(", ");
}

/** Learners are left out, because they reject HashKV. @throws {AdminError} if the data differ */
export async function compareData(
  members: readonly MemberReport[],
  { access, timeoutMs }: Pick<Context, "access"> & { readonly timeoutMs: number },
): Promise<string | undefined> {
  const voters = members.filter(({ isLearner }) => !isLearner);
  if (voters.length < 2) return undefined;
  const [first, ...others] = voters.map(({ name }) => name);
  const revision = await access.requireSameData(voters, timeoutMs);
  return `${first} has the same data as ${others.join(", ")} at revision ${revision}`;
}
