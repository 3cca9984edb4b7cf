// Turns the steps of a plan into their actions. This reads and checks the files that they are going to change, so a
// command that cannot succeed fails before its first effect.

import { mkdir, rm } from "node:fs/promises";
import { dirname } from "node:path";
import { replaceFile } from "../../platform/host/index.ts";
import { recordChange } from "../durable-changes.ts";
import { addLearnerStep, addMemberStep } from "./actions/add-member.ts";
import type { Context, NotedStep } from "./actions/context.ts";
import { downgradeClusterStep } from "./actions/downgrade.ts";
import { forceNewClusterStep, writeRecoveredClusterStep } from "./actions/force-new-cluster.ts";
import { addSelfStep, promoteSelfStep, startSelfStep, writeOwnSettingsStep } from "./actions/join.ts";
import { moveMemberStep } from "./actions/move-member.ts";
import { listenOnAddressStep, writeMemberListStep } from "./actions/open-to-members.ts";
import { changeOwnTlsStep, issueOwnCertificateStep, securePeerUrlsStep, verifyTlsStep } from "./actions/own-tls.ts";
import { changeRemoteTlsStep, removeJoinFiles } from "./actions/remote-tls.ts";
import { removeMemberStep } from "./actions/remove-member.ts";
import { restartMemberStep } from "./actions/restart-member.ts";
import { revokeFormerStep, revokeMachinesStep } from "./actions/revoke.ts";
import { writeJoinFilesStep } from "./actions/write-join-files.ts";
import type { ClusterAccess } from "./cluster-access.ts";
import type { LocalOptions } from "./options.ts";
import { OtherMachines, type RemoteOptions } from "./other-machines.ts";
import type { Plan, PlannedStep } from "./plan.ts";
import { createRestarter, type RestarterOptions } from "./restarter.ts";
import type { Task } from "./steps.ts";

type Action<Planned> = (planned: Planned, context: Context) => NotedStep | Promise<NotedStep>;

const actions: { readonly [Kind in PlannedStep["kind"]]: Action<Extract<PlannedStep, { readonly kind: Kind }>> } = {
  "add-member": addMemberStep,
  "add-learner": addLearnerStep,
  "write-member-list": writeMemberListStep,
  "listen-on-address": listenOnAddressStep,
  "write-join-files": writeJoinFilesStep,
  "remove-member": removeMemberStep,
  "revoke-machines": revokeMachinesStep,
  "add-self": addSelfStep,
  "write-own-settings": writeOwnSettingsStep,
  "start-self": startSelfStep,
  "promote-self": promoteSelfStep,
  "revoke-former": revokeFormerStep,
  "move-member": moveMemberStep,
  "restart-member": restartMemberStep,
  "force-new-cluster": forceNewClusterStep,
  "write-recovered-cluster": writeRecoveredClusterStep,
  "downgrade-cluster": downgradeClusterStep,
  "issue-own-certificate": issueOwnCertificateStep,
  "change-own-tls": changeOwnTlsStep,
  "verify-tls": verifyTlsStep,
  "secure-peer-urls": securePeerUrlsStep,
  "change-remote-tls": changeRemoteTlsStep,
};

/** Changes nothing. @throws {AdminError} */
export async function prepareTask(
  { progress, removesJoinFilesIn, ...plan }: Plan,
  access: ClusterAccess,
  options: LocalOptions & Partial<RestarterOptions> & RemoteOptions,
): Promise<Task> {
  const context = await createContext(access, options);
  const steps: NotedStep[] = [];
  for (const planned of plan.steps) steps.push(await (actions[planned.kind] as Action<PlannedStep>)(planned, context));
  const [first] = steps;
  if (first !== undefined && progress?.text !== undefined) {
    const { path, text } = progress;
    steps[0] = { ...first, run: (reporter) => saveProgress(path, text).then(() => first.run(reporter)) };
  }
  return {
    ...plan,
    notes: [...steps.flatMap(({ notes = [] }) => notes), ...plan.notes],
    steps,
    async cleanUp() {
      if (progress !== undefined) await rm(progress.path, { force: true });
      if (removesJoinFilesIn !== undefined) await removeJoinFiles(removesJoinFilesIn, options.caDirectory);
    },
  };
}

export async function createContext(
  access: ClusterAccess,
  options: LocalOptions & Partial<RestarterOptions> & RemoteOptions,
): Promise<Context> {
  const machines = new OtherMachines(options);
  return { access, options, machines, restarter: await createRestarter({ restartCommand: "", ...options }, machines) };
}

async function saveProgress(path: string, text: string): Promise<void> {
  await mkdir(dirname(path), { recursive: true });
  await replaceFile(path, text, { mode: 0o600 });
  recordChange(`${path} is written`);
}
