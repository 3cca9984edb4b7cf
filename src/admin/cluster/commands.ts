// The guided commands, each with the evidence that it requires. All functions change nothing, and throw `AdminError`.

import { pathExists } from "../../platform/host/index.ts";
import { checkRecipients } from "../certs/ensure-certificate.ts";
import { loadMachineId } from "../certs/machine-id.ts";
import { hasCaIn, locateCa } from "../certs/paths.ts";
import type { ConnectOptions } from "../connection.ts";
import type { JoinPlan } from "../init/plan.ts";
import { readMachineId } from "../init/secure-cluster.ts";
import { type Fact, known, observe } from "../observe/fact.ts";
import type { MemberReport } from "../observe/member-report.ts";
import { ClusterAccess, initialCheckMs } from "./cluster-access.ts";
import { listLeft } from "./confirm-outcome.ts";
import { listTargets, planTlsMove, type TlsMoveOptions } from "./enable-tls.ts";
import { type GrowOptions, isAwaited, isOnLoopback, listUnadded, planGrow, selectMissing } from "./grow.ts";
import { isSetUpAs, rejectOtherMember } from "./local-member.ts";
import { type MoveOptions, planMove } from "./move.ts";
import { observeCluster } from "./observe-cluster.ts";
import { findTlsRoute } from "./observe-tls.ts";
import type { LocalOptions, SetupOptions } from "./options.ts";
import { OtherMachines, type RemoteOptions } from "./other-machines.ts";
import { createContext, prepareTask } from "./prepare-task.ts";
import { listUnrecovered, locateRecoveryProgress, planRecovery, type RecoverOptions } from "./recover.ts";
import { locateRemovalProgress, planRemoval, type RemoveOptions } from "./remove.ts";
import { formatOwnPeerUrl, locateReplaceProgress, planReplacement } from "./replace.ts";
import { listOutdated, planOwnRestart, planRestart } from "./restart.ts";
import type { RestarterOptions } from "./restarter.ts";
import { findSourceAddress } from "./source-address.ts";
import type { Task } from "./steps.ts";

const healthy = { healthyWithinMs: initialCheckMs };

type Options<Own> = Own & LocalOptions & RestarterOptions & RemoteOptions;

/** `address` is the new one of a member that listens only on loopback; empty to detect it. */
export type FullGrowOptions = Options<GrowOptions & { readonly address: string }>;

export async function prepareRemoval(access: ClusterAccess, options: RemoveOptions & LocalOptions): Promise<Task> {
  const seen = await observeCluster(access, options, {
    members: "quorum",
    facts: ["own", "alive", "ca", "proxies"],
    findProgressPath: () => locateRemovalProgress(options.settingsFile),
  });
  const hasSharedCa = await observe("the members' certificates", () => access.hasSharedCa(known(seen.members)));
  const plan = planRemoval({ ...seen, hasSharedCa }, options);
  // Other machines may have died or joined since the plan, so only those that it names count.
  const named = { ...options, names: plan.details.removed, isInverted: false, isDeadOnly: false, keepsProxies: false };
  return {
    ...(await prepareTask(plan, access, options)),
    listUnmet: () => prepareRemoval(access, named).then(listLeft),
  };
}

function observeCa(options: LocalOptions): Promise<Fact<boolean>> {
  return observe(options.caDirectory, async () => hasCaIn((await locateCa(options)).directory));
}

export async function prepareGrow(access: ClusterAccess, options: FullGrowOptions): Promise<Task> {
  const { address, hosts } = options;
  // A cluster that has grown need not be healthy.
  let seen = await observeCluster(access, options, { members: "any" });
  if (!seen.members.isKnown || selectMissing(seen.members.value, options).length > 0) {
    const members = { ...healthy, except: (member: MemberReport) => isAwaited(member, hosts) };
    seen = await observeCluster(access, options, { members, facts: ["own"] });
  }
  // The lookup may wait for DNS, so it is left out where no plan needs it.
  const isDetected = address === "" && seen.members.isKnown && seen.members.value.some(isOnLoopback);
  const ownAddress = await observe("this machine", async () =>
    isDetected ? findSourceAddress(hosts[0]!.address) : address,
  );
  const listWritten = async (): Promise<string[]> => {
    const exist = await Promise.all(hosts.map((host) => pathExists(new OtherMachines(options).pathOf(host))));
    return hosts.filter((_, at) => exist[at]).map(({ name }) => name);
  };
  const written = await observe(options.outDirectory, listWritten);
  const task = await prepareTask(planGrow({ ...seen, ownAddress, written }, options), access, options);
  if (options.waits) return task;
  // A new plan would write the join file again, if the operator has already moved it.
  return { ...task, listUnmet: async () => listUnadded(await access.members(), options) };
}

/** @param options.readPlan - Describes the new member, whose address defaults to that of the former one. */
export async function prepareReplacement(
  access: ClusterAccess,
  options: SetupOptions & { readonly name: string; readPlan(former: MemberReport | undefined): JoinPlan },
): Promise<Task> {
  const { name, settingsFile } = options;
  const seen = await observeCluster(access, options, {
    members: "quorum",
    facts: ["alive", "alarms"],
    findProgressPath: () => locateReplaceProgress(settingsFile, name),
  });
  const plan = options.readPlan(known(seen.members).find((member) => member.name === name));
  await rejectOtherMember(options, name);
  const isSetUp = await observe(settingsFile, () => isSetUpAs(settingsFile, { name, peerUrl: formatOwnPeerUrl(plan) }));
  const machineId = await observe("this machine's certificate", () => readMachineId(plan));
  const planned = planReplacement({ ...seen, isSetUp, machineId }, { plan, settingsFile, choices: options });
  return prepareTask(planned, access, options);
}

export async function prepareMove(access: ClusterAccess, options: Options<MoveOptions>): Promise<Task> {
  const seen = await observeCluster(access, options, { members: healthy, facts: ["own"] });
  return prepareTask(planMove(seen, options), access, options);
}

/** @param options.targetVersion - See `planRestart`. */
export async function prepareRestart(
  access: ClusterAccess,
  options: Options<{ readonly targetVersion: string }>,
): Promise<Task> {
  const look = () => observeCluster(access, options, { members: healthy, facts: ["processes", "clusterVersion"] });
  const seen = await look();
  const task = await prepareTask(planRestart(seen, options), access, options);
  const { restarter } = await createContext(access, options);
  for (const member of known(seen.members)) {
    await restarter.check(member, known(seen.processes).get(member.id)!.isAppliance);
  }
  return { ...task, listUnmet: async () => listOutdated(seen, await look()) };
}

export async function prepareOwnRestart(access: ClusterAccess, options: Options<object>): Promise<Task> {
  const seen = await observeCluster(access, options, { members: healthy, facts: ["own"] });
  return prepareTask(planOwnRestart(seen, options), access, options);
}

export async function prepareRecovery(connect: ConnectOptions, options: Options<RecoverOptions>): Promise<Task> {
  const { settings, settingsFile } = options;
  const findProgressPath = (): string => locateRecoveryProgress(settingsFile);
  const seen = await observeCluster(new ClusterAccess(connect), options, { survey: options, findProgressPath });
  const machineId = await observe(settings.certFile, () => loadMachineId(settings.certFile));
  const plan = planRecovery({ ...seen, machineId, hasCa: await observeCa(options) }, options);
  // Only this member is contacted, because the other survivors still have the old membership.
  const clientOptions = { ...connect.clientOptions, endpoints: known(seen.survey).own.clientUrls };
  const access = new ClusterAccess({ ...connect, clientOptions });
  const listUnmet = async () => listUnrecovered(plan, await access.members());
  return { ...(await prepareTask(plan, access, options)), listUnmet };
}

export async function prepareTlsMove(connect: ConnectOptions, options: Options<TlsMoveOptions>): Promise<Task> {
  const timeoutMs = Math.min(options.waitMs, initialCheckMs);
  const route = await findTlsRoute(connect, { ...options, timeoutMs });
  const access = new ClusterAccess(route?.hasSecurePeers ? route.secure : connect);
  const seen = route && {
    ...(await observeCluster(access, options, { members: { healthyWithinMs: timeoutMs }, peerTls: route.tls })),
    route,
    hasCa: await observeCa(options),
  };
  const plan = planTlsMove(seen, options);
  if (seen !== undefined && !options.finishes) {
    await checkRecipients(listTargets(seen), { ...options, now: options.now(), host: seen.route.host });
  }
  return prepareTask(plan, access, options);
}
