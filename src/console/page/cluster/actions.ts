// Cluster operations: where each can work, its API calls, and its equivalent command.
import type { ConsoleMember, ConsoleMembers } from "../../contract.ts";
import { RejectedError } from "../model/gateway.ts";
import { quoted } from "../model/shell.ts";
import type { Texts } from "../texts/english.ts";
import type { Action } from "../ui/action-dialog.tsx";

export interface ActionContext extends ConsoleMembers {
  readonly t: Texts;
  /** The command prefix. */
  readonly command: string;
}

/** The ID in etcdctl's format. */
export function memberHex(id: string): string {
  return BigInt.asUintN(64, BigInt(id)).toString(16);
}

export function memberName({ name, id }: Pick<ConsoleMember, "name" | "id">): string {
  return name === "" ? memberHex(id) : name;
}

/** The command with only this member as its endpoint. */
function commandAt(command: string, { clientUrls }: ConsoleMember): string {
  const endpoints = `--endpoints=${quoted(clientUrls.join(","))}`;
  const bare = command.replace(/ --(endpoints|discovery-srv|discovery-srv-name)=('[^']*'|\S)+/g, "");
  return `${bare} ${endpoints}`;
}

/** Whether the user can change the cluster now. */
export function canChange({ mayAdminister, leaderId }: ActionContext): boolean {
  return mayAdminister && leaderId !== undefined;
}

/** Whether the user can have this very member do something. */
function canCall({ id, status }: ConsoleMember, { mayAdminister, servingId = id }: ActionContext): boolean {
  return mayAdminister && status !== undefined && id === servingId;
}

/** The cluster rejects most changes of its members while a voter is down. */
export function warnOfSilentVoters({ t, members }: ActionContext): string | undefined {
  const silent = members.filter(({ isLearner, status, unqueried }) => !isLearner && !status && !unqueried);
  return silent.length === 0 ? undefined : t.silentVoters(silent.map(memberName).join(", "));
}

/** Returns undefined if the action cannot work for this member now. */
type MemberAction = (member: ConsoleMember, context: ActionContext) => Action | undefined;

const moveLeader: MemberAction = (member, context) => {
  const { t, command, members } = context;
  const leader = members.find(({ status }) => status?.isLeader);
  if (leader === undefined || !canCall(leader, context)) return undefined;
  if (member === leader || member.isLearner || member.status === undefined) return undefined;
  return {
    title: t.moveLeaderTitle(memberName(member)),
    explanation: t.moveLeaderHint,
    label: t.moveLeader,
    command: `${commandAt(command, leader)} move-leader ${memberHex(member.id)}`,
    isDangerous: false,
    run: (gateway) => gateway.callHost(`member/${leader.id}/maintenance/transfer-leadership`, { targetID: member.id }),
  };
};

const promote: MemberAction = (member, context) => {
  const { t, command } = context;
  if (!canChange(context) || !member.isLearner || member.status === undefined) return undefined;
  return {
    title: t.promoteTitle(memberName(member)),
    explanation: t.promoteHint,
    label: t.promote,
    command: `${command} member promote ${memberHex(member.id)}`,
    isDangerous: false,
    run: (gateway) => gateway.call("cluster/member/promote", { ID: member.id }),
  };
};

const remove: MemberAction = (member, context) => {
  const { t, command, members } = context;
  const left = members.filter((other) => other !== member && !other.isLearner).length;
  if (!canChange(context) || left === 0) return undefined;
  const isLiveVoter = !member.isLearner && member.status !== undefined;
  return {
    title: t.removeTitle(memberName(member)),
    explanation: t.removeHint(String(left), String(Math.ceil(left / 2) - 1)),
    warning: isLiveVoter ? warnOfSilentVoters(context) : undefined,
    label: t.remove,
    command: `${command} member remove ${memberHex(member.id)}`,
    isDangerous: true,
    run: (gateway) => gateway.call("cluster/member/remove", { ID: member.id }),
  };
};

const defragment: MemberAction = (member, context) => {
  const { t, command } = context;
  // A learner serves only reads and its status.
  if (!canCall(member, context) || member.isLearner) return undefined;
  return {
    title: t.defragmentTitle(memberName(member)),
    explanation: t.defragmentHint,
    label: t.defragment,
    command: `${commandAt(command, member)} defrag`,
    isDangerous: false,
    run: (gateway) => gateway.callHost(`member/${member.id}/maintenance/defragment`, {}),
  };
};

/** In the order of their buttons. */
export const memberActions = { promote, moveLeader, defragment, remove } as const;

export function compact(revision: string, { t, command }: ActionContext): Action {
  return {
    title: t.compactTitle,
    explanation: t.compactHint,
    warning: t.compactWarning,
    label: t.compact,
    command: `${command} compaction --physical ${quoted(revision)}`,
    isDangerous: true,
    run: (gateway) =>
      gateway.call("kv/compaction", { revision, physical: true }).catch((error: unknown) => {
        // The history is gone already, which is the wanted result.
        if (!(error instanceof RejectedError && error.message.includes("has been compacted"))) throw error;
      }),
  };
}

export function disarm({ t, command, alarms }: ActionContext): Action {
  return {
    title: t.disarmTitle,
    explanation: t.disarmHint,
    label: t.disarm,
    command: `${command} alarm disarm`,
    isDangerous: false,
    run: async (gateway) => {
      for (const { memberId, name } of alarms) {
        await gateway.call("maintenance/alarm", { action: "DEACTIVATE", memberID: memberId, alarm: name });
      }
    },
  };
}
