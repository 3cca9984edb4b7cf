// This machine joins the cluster as a new member.

import { includesUrl } from "../../../platform/address/index.ts";
import { AdminError } from "../../error.ts";
import { buildInitialCluster } from "../../init/join-cluster.ts";
import type { JoinPlan } from "../../init/plan.ts";
import type { MemberReport } from "../../observe/member-report.ts";
import { MachineConfig } from "../../settings/machine-config.ts";
import { findUnitName } from "../../unit-name.ts";
import { addLearner, findByPeerUrl, promoteLearner, removeUnstarted } from "../add-member.ts";
import { clearData, hasData, startLocalMember } from "../local-member.ts";
import type { SetupChoices, SetupOptions } from "../options.ts";
import { planRewrite, type Rewrite } from "../rewrite-settings.ts";
import type { Step } from "../steps.ts";
import type { Context, NotedStep } from "./context.ts";

interface Joining<Kind> {
  readonly kind: Kind;
  readonly plan: JoinPlan;
  readonly peerUrl: string;
}

export type AddSelf = Joining<"add-self">;
export type StartSelf = Joining<"start-self">;
export type PromoteSelf = Joining<"promote-self">;

/** This also moves the data of a former member aside. */
export interface WriteOwnSettings extends Joining<"write-own-settings"> {
  readonly others: readonly MemberReport[];
  readonly choices: SetupChoices;
}

export function addSelfStep({ peerUrl, plan }: AddSelf, { access }: Context): Step {
  return {
    text: `add this machine as a learner at ${peerUrl}`,
    async run() {
      await addLearner(access, peerUrl);
      return undefined;
    },
    undo: () => removeUnstarted(access, peerUrl, plan.name),
  };
}

export async function writeOwnSettingsStep(planned: WriteOwnSettings, context: Context): Promise<NotedStep> {
  const { choices, others, peerUrl, plan } = planned;
  const options = { ...context.options, ...choices };
  const rewrite = await planSettings(planned, others, options);
  return {
    text: `write ${rewrite.path}`,
    notes: await describeSettings(rewrite, options),
    stops: findUnitName(options.settingsFile),
    async run(reporter) {
      // The members may have changed since the plan.
      const members = await context.access.members();
      const { write } = await planSettings(planned, members, options);
      const own = members.find(({ peerUrls }) => includesUrl(peerUrls, peerUrl));
      const kept = await clearData(options, plan.dataDir, own?.id);
      return `${await write(reporter)}${kept}`;
    },
  };
}

async function planSettings(
  { peerUrl, plan }: WriteOwnSettings,
  members: readonly MemberReport[],
  options: SetupOptions,
): Promise<Rewrite> {
  const { initialCluster } = buildInitialCluster(plan, {
    members: members.map((member) => ({ ...member, name: member.clientUrls.length === 0 ? "" : member.name })),
    peerUrl,
  });
  const clearsData = await hasData(plan.dataDir, options.settingsFile);
  return planRewrite({ ...plan, initialCluster }, { ...options, clearsData });
}

async function describeSettings(
  { notes }: Rewrite,
  { givenSettings, settingsFile }: SetupOptions,
): Promise<readonly string[]> {
  if ((await MachineConfig.read(settingsFile)).isSetUp) return notes;
  if (Object.keys(givenSettings).length > 0) return [];
  return [`${settingsFile} has default settings: add those of the other members to this command, as NAME=VALUE`];
}

export function startSelfStep({ plan }: StartSelf, { options }: Context): Step {
  return { text: `start ${plan.name}`, run: () => startLocalMember(options) };
}

export function promoteSelfStep({ peerUrl, plan }: PromoteSelf, { access, options }: Context): Step {
  return {
    text: `promote ${plan.name} when it has caught up`,
    async run() {
      const member = await findByPeerUrl(access, peerUrl);
      if (member === undefined) throw new AdminError("it is no longer a member");
      await promoteLearner(access, member.id, { timeoutMs: options.waitMs });
      await access.waitUntilHealthy(options.waitMs);
      return `${plan.name} is a voting member`;
    },
  };
}
