// Cluster operations: the API calls and equivalent commands.
import type { ConsoleMember } from "../../contract.ts";
import type { Gateway } from "../model/gateway.ts";
import { quoted } from "../model/shell.ts";
import type { Texts } from "../texts/english.ts";
import type { Action } from "../ui/action-dialog.tsx";

interface Alarm {
  readonly memberId: string;
  readonly name: string;
}

export interface ActionContext {
  readonly t: Texts;
  /** The command prefix. */
  readonly command: string;
  readonly members: readonly ConsoleMember[];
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

/** The number of voting members. */
function voters(members: readonly ConsoleMember[]): number {
  return members.filter(({ isLearner }) => !isLearner).length;
}

export function moveLeader(member: ConsoleMember, { t, command, members }: ActionContext): Action {
  const leader = members.find(({ status }) => status?.isLeader);
  return {
    title: t.moveLeaderTitle(memberName(member)),
    explanation: t.moveLeaderHint,
    label: t.moveLeader,
    command: `${leader === undefined ? command : commandAt(command, leader)} move-leader ${memberHex(member.id)}`,
    isDangerous: false,
    run: (gateway) =>
      gateway.callHost(`member/${leader?.id ?? member.id}/maintenance/transfer-leadership`, { targetID: member.id }),
  };
}

export function promote(member: ConsoleMember, { t, command }: ActionContext): Action {
  return {
    title: t.promoteTitle(memberName(member)),
    explanation: t.promoteHint,
    label: t.promote,
    command: `${command} member promote ${memberHex(member.id)}`,
    isDangerous: false,
    run: (gateway) => gateway.call("cluster/member/promote", { ID: member.id }),
  };
}

export function remove(member: ConsoleMember, { t, command, members }: ActionContext): Action {
  const left = voters(members) - (member.isLearner ? 0 : 1);
  return {
    title: t.removeTitle(memberName(member)),
    explanation: t.removeHint(String(left), String(Math.max(0, Math.ceil(left / 2) - 1))),
    label: t.remove,
    command: `${command} member remove ${memberHex(member.id)}`,
    isDangerous: true,
    run: (gateway) => gateway.call("cluster/member/remove", { ID: member.id }),
  };
}

export function defragment(member: ConsoleMember, { t, command }: ActionContext): Action {
  return {
    title: t.defragmentTitle(memberName(member)),
    explanation: t.defragmentHint,
    label: t.defragment,
    command: `${commandAt(command, member)} defrag`,
    isDangerous: false,
    run: (gateway) => gateway.callHost(`member/${member.id}/maintenance/defragment`, {}),
  };
}

export function disarm(alarms: readonly Alarm[], { t, command }: ActionContext): Action {
  return {
    title: t.disarmTitle,
    explanation: t.disarmHint,
    label: t.disarm,
    command: `${command} alarm disarm`,
    isDangerous: false,
    run: async (gateway) => {
      for (const { memberId, name } of alarms) {
        const request = { action: "DEACTIVATE", memberID: memberId, alarm: name };
        await gateway.call("maintenance/alarm", request);
      }
    },
  };
}

interface NewMember {
  readonly name: string;
  readonly peerUrls: readonly string[];
  readonly isLearner: boolean;
}

export function addCommand({ name, peerUrls, isLearner }: NewMember, command: string): string {
  const urls = `--peer-urls=${quoted(peerUrls.join(","))}`;
  return `${command} member add ${quoted(name || "NAME")} ${urls}${isLearner ? " --learner" : ""}`;
}

export async function addMember(gateway: Gateway, member: NewMember): Promise<void> {
  const { peerUrls: peerURLs, isLearner } = member;
  await gateway.call("cluster/member/add", { peerURLs, isLearner });
}

export async function readAlarms(gateway: Gateway): Promise<readonly Alarm[]> {
  const { alarms = [] } = await gateway.call<{ alarms?: { memberID?: string; alarm: string }[] }>("maintenance/alarm", {
    action: "GET",
  });
  return alarms.map(({ memberID = "0", alarm }) => ({ memberId: memberID, name: alarm }));
}
