import { AdminError } from "../../error.ts";
import { findLeader, formatNames, type MemberReport } from "../../observe/member-report.ts";
import { removeMember } from "../add-member.ts";
import { type ClusterAccess, initialCheckMs } from "../cluster-access.ts";
import type { Step } from "../steps.ts";
import type { Context } from "./context.ts";

export interface RemoveMember {
  readonly kind: "remove-member";
  readonly text: string;
  readonly member: MemberReport;
  /**
   * What must hold just before the removal, since the cluster can change while the operator reads the plan. A member
   * that did not respond may be alive then: "quorum" accepts that if the others are enough, and "dead" never does.
   */
  readonly requires: "healthy-voters" | "quorum" | "dead";
}

export function removeMemberStep({ member, requires, text }: RemoveMember, { access }: Context): Step {
  return {
    text,
    async run() {
      if (requires === "healthy-voters") {
        const members = await access.waitUntilHealthy(initialCheckMs, ({ isLearner }) => isLearner);
        if (findLeader(members)?.id === member.id) await access.transferLeadership(member, members);
      } else await checkSilentMember(access, { member, requires });
      await removeMember(access, member);
      return undefined;
    },
  };
}

async function checkSilentMember(
  access: ClusterAccess,
  { member, requires }: Pick<RemoveMember, "member" | "requires">,
): Promise<void> {
  const members = await access.members();
  // Without the leader's metrics, those that respond are all that is known to be alive.
  const alive = await access.selectAlive(members).catch(() => members.filter(({ status }) => status !== undefined));
  const found = alive.find(({ id }) => id === member.id);
  if (found === undefined) return;
  if (requires === "dead") throw new AdminError("it has come back");
  const staying = members.filter((one) => one !== found && !one.isLearner);
  const down = staying.filter((one) => !alive.includes(one));
  if (found.isLearner || 2 * down.length < staying.length) return;
  throw new AdminError(`it is alive, and the cluster needs it while it lacks ${formatNames(down)}`);
}
