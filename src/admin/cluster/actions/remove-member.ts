import { findLeader, type MemberReport } from "../../observe/member-report.ts";
import { removeMember } from "../add-member.ts";
import { initialCheckMs } from "../cluster-access.ts";
import type { Step } from "../steps.ts";
import type { Context } from "./context.ts";

export interface RemoveMember {
  readonly kind: "remove-member";
  readonly text: string;
  readonly member: MemberReport;
  /** What must hold just before the removal. The cluster can change while the operator reads the plan. */
  readonly requires: "healthy-voters" | "nothing";
}

export function removeMemberStep({ member, requires, text }: RemoveMember, { access }: Context): Step {
  return {
    text,
    async run() {
      if (requires === "healthy-voters") {
        const members = await access.waitUntilHealthy(initialCheckMs, ({ isLearner }) => isLearner);
        if (findLeader(members)?.id === member.id) await access.transferLeadership(member, members);
      }
      await removeMember(access, member);
      return undefined;
    },
  };
}
