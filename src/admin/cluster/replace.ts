// etcdctl init --replace: this machine takes the place of a member that is dead.

import { readFile, rm } from "node:fs/promises";
import { replaceFile } from "../../platform/host/index.ts";
import { etcdserverpb, services } from "../../wire/protobuf/index.ts";
import { changed } from "../durable-changes.ts";
import { AdminError, invalidArgument } from "../error.ts";
import { joinedAs } from "../init/join-cluster.ts";
import { type JoinPlan, url } from "../init/plan.ts";
import { addLearner, findByPeerUrl, hasStarted, promoted, removeUnstarted } from "./add-member.ts";
import { type ClusterAccess, leaderOf, type MemberReport } from "./cluster-access.ts";
import type { SetupOptions } from "./options.ts";
import { clearData, hasData, rejectOtherMember, startOwn, writeJoinSettings } from "./own-member.ts";
import type { Step, Task } from "./steps.ts";

const { MemberRemove } = services["etcdserverpb.Cluster"];

interface ReplaceOptions extends SetupOptions {
  /** The current members. */
  readonly members: readonly MemberReport[];
  /** The new member, which has the name of the one that it replaces. */
  readonly plan: JoinPlan;
}

interface Work {
  readonly options: SetupOptions;
  readonly access: ClusterAccess;
  readonly plan: JoinPlan;
  readonly peerUrl: string;
  /** A marker file that exists from the removal of the old member until the new one is promoted. */
  readonly notePath: string;
}

/** @throws {AdminError} */
export async function planReplacement(access: ClusterAccess, options: ReplaceOptions): Promise<Task> {
  const { members, plan } = options;
  const { name } = plan;
  const former = members.find((member) => member.name === name);
  const peerUrl = url(plan, { host: plan.address, port: plan.ports.peer });
  const notePath = `${options.settingsFile}.replacing-${name}`;
  const work = { options, access, plan, peerUrl, notePath };
  await rejectOtherMember(options, name);
  const note = await readFile(notePath, "utf8").catch(() => undefined);
  // The replacement has this peer URL, and either has not started or has a different ID than the removed member.
  const isSuccessor = (member: MemberReport) =>
    member.peerUrls.includes(peerUrl) &&
    (member.clientUrls.length === 0 || (note !== undefined && member.id.toString(16) !== note));
  const successor = members.find(isSuccessor);
  const dead = former === successor ? undefined : former;
  if (dead === undefined && successor === undefined && note === undefined) {
    const names = members.map((member) => member.name).join(", ");
    throw invalidArgument(`there is no member ${name} to replace: the members are ${names}`);
  }
  const others = members.filter((member) => member !== dead && member !== successor);
  await rejectLiving(access, others, dead);
  const isSetUp = successor !== undefined && hasStarted(successor);
  return {
    title: `Replace ${dead?.shown ?? name} by this machine (${plan.address})`,
    notes: [],
    steps: [
      ...(dead === undefined ? [] : [removeStep(work, dead)]),
      ...(isSetUp ? [] : [addStep(work), settingsStep(work)]),
      ...(successor?.status === undefined ? [startStep(work)] : []),
      promoteStep(work),
    ],
  };
}

/** @throws {AdminError} if the member to replace is alive, or the other members are unhealthy */
async function rejectLiving(
  access: ClusterAccess,
  others: readonly MemberReport[],
  dead: MemberReport | undefined,
): Promise<void> {
  const refuse = (text: string) => new AdminError(text);
  if (dead?.status !== undefined) {
    throw refuse(`${dead.shown} is alive: it answers at ${dead.endpoint}`);
  }
  const troubles = await access.troubles(others);
  if (troubles.length > 0) throw refuse(`the other members are not healthy: ${troubles.join("; ")}`);
  if (dead === undefined) return;
  const leader = leaderOf(others)!;
  const metrics = await access.metricsOf(leader.endpoint!);
  const remote = `Remote="${dead.id.toString(16)}"`;
  const isHeard = [...metrics].some(
    ([key, value]) => key.startsWith("etcd_network_active_peers{") && key.includes(remote) && value === 1,
  );
  if (!isHeard) return;
  throw refuse(`${dead.shown} is alive: it does not answer here, but the leader ${leader.name} hears it`);
}

function removeStep({ access, notePath }: Work, dead: MemberReport): Step {
  return {
    text: `remove ${dead.shown} from the cluster, which is dead`,
    async run() {
      await replaceFile(notePath, dead.id.toString(16), { mode: 0o600 });
      changed(`${notePath} is written`);
      await access.change(MemberRemove, etcdserverpb.MemberRemoveRequest.create({ id: dead.id }));
      return undefined;
    },
  };
}

function addStep({ access, peerUrl, plan }: Work): Step {
  return {
    text: `add this machine as a learner at ${peerUrl}`,
    async run() {
      await addLearner(access, peerUrl);
      return undefined;
    },
    undo: () => removeUnstarted(access, peerUrl, plan.name),
  };
}

function settingsStep({ access, options, peerUrl, plan }: Work): Step {
  return {
    text: `write ${options.settingsFile}`,
    async run(reporter) {
      const members = await access.members();
      const kept = (await hasData(plan.dataDir)) ? await clearData(options, plan.dataDir) : "";
      const { initialCluster } = joinedAs(plan, {
        members: members.map((member) => ({ ...member, name: member.clientUrls.length === 0 ? "" : member.name })),
        peerUrl,
      });
      return `${await writeJoinSettings(plan, initialCluster, { ...options, reporter })}${kept}`;
    },
  };
}

function startStep({ options, plan }: Work): Step {
  return { text: `start ${plan.name}`, run: () => startOwn(options) };
}

function promoteStep({ access, options, notePath, peerUrl, plan }: Work): Step {
  return {
    text: `let ${plan.name} vote when it has caught up`,
    async run() {
      const withinMs = options.waitMs;
      const member = await findByPeerUrl(access, peerUrl);
      if (member === undefined) throw new AdminError("it is no longer a member");
      await promoted(access, member.id, withinMs);
      await access.settled(withinMs);
      await rm(notePath, { force: true });
      return `${plan.name} votes`;
    },
  };
}
