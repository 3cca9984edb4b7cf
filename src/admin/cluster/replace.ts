// etcdctl init --replace: this machine takes the place of a member that is dead.

import { readFile, rm } from "node:fs/promises";
import { includesUrl } from "../../platform/address/index.ts";
import { replaceFile } from "../../platform/host/index.ts";
import { recordChange } from "../durable-changes.ts";
import { AdminError, invalidArgument } from "../error.ts";
import { buildInitialCluster } from "../init/join-cluster.ts";
import { type JoinPlan, url } from "../init/plan.ts";
import { readMachineId } from "../init/secure-cluster.ts";
import { findLeader, listProblems, type MemberReport } from "../observe/member-report.ts";
import { findUnitName } from "../service.ts";
import { MachineConfig } from "../settings/machine-config.ts";
import { revokeStep } from "./actions/revoke.ts";
import { addLearner, findByPeerUrl, hasStarted, promoteLearner, removeMember, removeUnstarted } from "./add-member.ts";
import type { ClusterAccess } from "./cluster-access.ts";
import { clearData, hasData, isSetUpAs, rejectOtherMember, startLocalMember } from "./local-member.ts";
import type { SetupOptions } from "./options.ts";
import { planRewrite, type Rewrite } from "./rewrite-settings.ts";
import type { Step, Task } from "./steps.ts";

interface ReplaceOptions extends SetupOptions {
  /** The current members. */
  readonly members: readonly MemberReport[];
  /** The new member, which has the name of the one that it replaces. */
  readonly plan: JoinPlan;
}

interface Context {
  readonly options: SetupOptions;
  readonly access: ClusterAccess;
  readonly plan: JoinPlan;
  readonly peerUrl: string;
  /** A marker file that exists from the removal of the old member until the command ends. */
  readonly statePath: string;
}

/** @throws {AdminError} */
export async function planReplacement(access: ClusterAccess, options: ReplaceOptions): Promise<Task> {
  const { members, plan } = options;
  const { name } = plan;
  const former = members.find((member) => member.name === name);
  const peerUrl = url(plan, { host: plan.address, port: plan.ports.peer });
  const statePath = `${options.settingsFile}.replacing-${name}`;
  const context = { options, access, plan, peerUrl, statePath };
  await rejectOtherMember(options, name);
  const note = await readFile(statePath, "utf8").catch(() => undefined);
  if (note === undefined && former !== undefined && (await isReplaced(context, former))) {
    const notes = ["to replace it again and discard its data, stop it first"];
    return { title: `${name} runs on this machine as a healthy member`, notes, steps: [] };
  }
  // The replacement has this peer URL, and either has not started or has a different ID than the removed member.
  const isSuccessor = (member: MemberReport) =>
    includesUrl(member.peerUrls, peerUrl) &&
    (member.clientUrls.length === 0 || (note !== undefined && member.id.toString(16) !== note));
  const successor = members.find(isSuccessor);
  const dead = former === successor ? undefined : former;
  if (dead === undefined && successor === undefined && note === undefined) {
    const names = members.map((member) => member.name).join(", ");
    throw invalidArgument(`there is no member ${name} to replace: the members are ${names}`);
  }
  const others = members.filter((member) => member !== dead && member !== successor);
  await checkMemberIsDead(access, others, dead);
  if (plan.certificates === undefined && others.every(({ peerUrls }) => peerUrls[0]!.startsWith("https:"))) {
    throw invalidArgument("the other members use TLS: add --tls");
  }
  const isSetUp = successor !== undefined && hasStarted(successor);
  const rewrite = isSetUp ? undefined : await planSettings(context, others);
  const machineId = await readMachineId(plan);
  const isRevokedByHand = plan.certificates !== undefined && machineId === undefined;
  return {
    title: `Replace ${dead?.shown ?? name} with this machine (${plan.address})`,
    notes: [
      ...(rewrite === undefined ? [] : await describeSettings(context, rewrite)),
      ...(isRevokedByHand ? ["the CA is not shared, so this does not revoke the dead machine's certificate"] : []),
    ],
    steps: [
      ...(dead === undefined ? [] : [removeStep(context, dead)]),
      ...(rewrite === undefined ? [] : [addStep(context), settingsStep(context, rewrite)]),
      ...(successor?.status === undefined ? [startStep(context)] : []),
      promoteStep(context),
      ...(machineId === undefined ? [] : [revokeStep(options, { names: [name], machineId })]),
    ],
    cleanUp: () => rm(statePath, { force: true }),
  };
}

/** Whether the replacement is already complete, that is, the member is a healthy voter on this machine. */
async function isReplaced({ access, options, peerUrl }: Context, member: MemberReport): Promise<boolean> {
  const { name, isLearner, peerUrls, status } = member;
  if (isLearner || !includesUrl(peerUrls, peerUrl) || status === undefined || status.errors.length > 0) return false;
  const responding = (await access.members()).filter((one) => one.status !== undefined);
  const isHealthy = listProblems(responding, await access.listAlarms()).length === 0;
  return isHealthy && isSetUpAs(options.settingsFile, { name, peerUrl });
}

async function planSettings({ options, peerUrl, plan }: Context, members: readonly MemberReport[]): Promise<Rewrite> {
  const { initialCluster } = buildInitialCluster(plan, {
    members: members.map((member) => ({ ...member, name: member.clientUrls.length === 0 ? "" : member.name })),
    peerUrl,
  });
  const clearsData = await hasData(plan.dataDir, options.settingsFile);
  return planRewrite({ ...plan, initialCluster }, { ...options, clearsData });
}

async function describeSettings({ options }: Context, { notes }: Rewrite): Promise<readonly string[]> {
  if ((await MachineConfig.read(options.settingsFile)).isSetUp) return notes;
  if (Object.keys(options.givenSettings).length > 0) return [];
  return [
    `${options.settingsFile} has default settings: add those of the other members to this command, as NAME=VALUE`,
  ];
}

/** @throws {AdminError} if the member to replace is alive, or the other members are unhealthy */
async function checkMemberIsDead(
  access: ClusterAccess,
  others: readonly MemberReport[],
  dead: MemberReport | undefined,
): Promise<void> {
  const failure = (text: string) => new AdminError(text);
  if (dead?.status !== undefined) {
    throw failure(`${dead.shown} is alive: it responds at ${dead.endpoint}`);
  }
  const problems = listProblems(others, await access.listAlarms());
  if (problems.length > 0) throw failure(`the other members are not healthy: ${problems.join("; ")}`);
  if (dead === undefined || !(await access.selectAlive([...others, dead])).includes(dead)) return;
  const leader = findLeader(others)!;
  throw failure(
    `${dead.shown} is alive: it does not respond to this machine, but is connected to the leader ${leader.name}`,
  );
}

function removeStep({ access, statePath }: Context, dead: MemberReport): Step {
  return {
    text: `remove the dead member ${dead.shown} from the cluster`,
    async run() {
      await replaceFile(statePath, dead.id.toString(16), { mode: 0o600 });
      recordChange(`${statePath} is written`);
      await removeMember(access, dead);
      return undefined;
    },
  };
}

function addStep({ access, peerUrl, plan }: Context): Step {
  return {
    text: `add this machine as a learner at ${peerUrl}`,
    async run() {
      await addLearner(access, peerUrl);
      return undefined;
    },
    undo: () => removeUnstarted(access, peerUrl, plan.name),
  };
}

function settingsStep(context: Context, { path }: Rewrite): Step {
  const { access, options, peerUrl, plan } = context;
  return {
    text: `write ${path}`,
    stops: findUnitName(options.settingsFile),
    async run(reporter) {
      // The members may have changed since the plan.
      const members = await access.members();
      const { write } = await planSettings(context, members);
      const own = members.find(({ peerUrls }) => includesUrl(peerUrls, peerUrl));
      const kept = await clearData(options, plan.dataDir, own?.id);
      return `${await write(reporter)}${kept}`;
    },
  };
}

function startStep({ options, plan }: Context): Step {
  return { text: `start ${plan.name}`, run: () => startLocalMember(options) };
}

function promoteStep({ access, options, peerUrl, plan }: Context): Step {
  return {
    text: `promote ${plan.name} when it has caught up`,
    async run() {
      const timeoutMs = options.waitMs;
      const member = await findByPeerUrl(access, peerUrl);
      if (member === undefined) throw new AdminError("it is no longer a member");
      await promoteLearner(access, member.id, timeoutMs);
      await access.waitUntilHealthy(timeoutMs);
      return `${plan.name} is a voting member`;
    },
  };
}
