// etcdctl cluster replace, and cluster recover with new machines: members leave the cluster, and then it grows.

import type { ConnectOptions } from "../connection.ts";
import { AdminError } from "../error.ts";
import { known } from "../observe/fact.ts";
import { findLeader, formatNames, listOutages, type MemberReport } from "../observe/member-report.ts";
import type { Reporter } from "../reporter.ts";
import { checkNewMachines } from "./actions/write-join-files.ts";
import { ClusterAccess } from "./cluster-access.ts";
import { type FullGrowOptions, prepareGrow, prepareRecovery, prepareRemoval } from "./commands.ts";
import { confirmOutcome } from "./confirm-outcome.ts";
import { buildJoinFiles, isAt, isAwaited } from "./grow.ts";
import { observeCluster } from "./observe-cluster.ts";
import { OtherMachines } from "./other-machines.ts";
import type { RecoverOptions } from "./recover.ts";
import { runSteps, type Task } from "./steps.ts";

/** Changes nothing. @throws {AdminError} */
export async function prepareReplace(access: ClusterAccess, given: FullGrowOptions): Promise<Task> {
  const options = { ...given, replacesData: true };
  const { hosts, ports } = options;
  const seen = await observeCluster(access, options, { members: "quorum", facts: ["own", "alive"] });
  const [members, alive] = [known(seen.members), known(seen.alive)];
  if (known(seen.own) === undefined) throw new AdminError("run this command on the machine of a member that stays");
  const involved: MemberReport[] = [];
  const dead: string[] = [];
  for (const { name, address } of hosts) {
    const named = members.find((member) => member.name === name);
    // A member has neither a name nor client URLs until it starts.
    const awaited = members.find((member) => member.clientUrls.length === 0 && isAt(member, address, ports));
    if (named && alive.includes(named) && !isAt(named, address, ports)) {
      throw new AdminError(`${named.shown} is alive: stop it first, or add the new machine with etcdctl cluster grow`);
    }
    // An interrupted run may have removed the member, and not yet revoked its certificates.
    if (named ? !alive.includes(named) : awaited === undefined) dead.push(name);
    involved.push(...[named, awaited].filter((member) => member !== undefined));
  }
  if (dead.length === 0) {
    const task = await prepareGrow(access, options);
    return task.steps.length > 0 ? task : { ...task, notes: ["to replace a member that is alive, stop it first"] };
  }
  const staying = members.filter((member) => !involved.includes(member));
  const outages = listOutages(staying);
  if (outages.length > 0)
    throw new AdminError(`start or also replace the members that are down: ${outages.join("; ")}`);
  const selection = { names: dead, isInverted: false, isDeadOnly: true, keepsProxies: true };
  const removal = await prepareRemoval(access, { ...options, ...selection });
  const title = `Replace ${dead.join(", ")}`;
  const notes = ["on a machine that still has the old member's data, that is moved aside"];
  const peerUrls = staying.flatMap((member) => member.peerUrls);
  return followWithGrowth({ ...removal, title, notes }, { access, options, peerUrls });
}

/** A repeated command finds the cluster recovered, and only adds the machines. Changes nothing. @throws {AdminError} */
export async function prepareRecoveryWithGrowth(
  connect: ConnectOptions,
  given: FullGrowOptions & RecoverOptions,
): Promise<Task> {
  const options = { ...given, replacesData: true };
  const { advertiseClientUrls, initialAdvertisePeerUrls } = options.settings;
  // Only this member is contacted, because the other survivors still have the old membership.
  const endpoints = advertiseClientUrls.map(({ href }) => href);
  const access = new ClusterAccess({ ...connect, clientOptions: { ...connect.clientOptions, endpoints } });
  const members = await access.members(false).catch(() => []);
  const isAdding = members.some((member) => isAwaited(member, options.hosts)) && findLeader(members) !== undefined;
  const recovery = isAdding ? undefined : await prepareRecovery(connect, options);
  if (recovery === undefined || recovery.steps.length === 0) {
    return { ...(await prepareGrow(access, options)), ...(recovery?.cleanUp && { cleanUp: recovery.cleanUp }) };
  }
  return followWithGrowth(recovery, { access, options, peerUrls: initialAdvertisePeerUrls.map(({ href }) => href) });
}

interface Growth {
  readonly access: ClusterAccess;
  readonly options: FullGrowOptions;
  /** Those of the members that stay. */
  readonly peerUrls: readonly string[];
}

/**
 * Checks the new machines now, and adds them in a last step. That step is planned only after the task has ended, since
 * the new machines may have the names and addresses of those that leave.
 * @throws {AdminError}
 */
async function followWithGrowth(task: Task, { access, options, peerUrls }: Growth): Promise<Task> {
  const { hosts } = options;
  const files = buildJoinFiles(options, peerUrls);
  await checkNewMachines({ files, hasOwn: true }, { machines: new OtherMachines(options), options });
  const plan = () => prepareGrow(access, options);
  const { cleanUp, ...first } = task;
  const adding = {
    text: `add ${hosts.map(({ name, address }) => `${name} (${address})`).join(", ")}, with the settings of this machine`,
    async run(reporter: Reporter) {
      await cleanUp?.();
      if (task.listUnmet !== undefined) await confirmOutcome(task, async () => task);
      await access.disarmRemoved();
      await runSteps((await plan()).steps, { reporter, isNested: true });
      return undefined;
    },
  };
  const listUnmet = async (): Promise<string[]> =>
    (await plan()).steps.length === 0 ? [] : [`${formatNames(hosts)} are not all voting members`];
  return { ...first, steps: [...task.steps, adding], listUnmet };
}
