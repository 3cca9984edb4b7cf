// etcdctl init --replace: this machine takes the place of a member that is dead.

import { includesUrl } from "../../platform/address/index.ts";
import { AdminError, invalidArgument } from "../error.ts";
import { type JoinPlan, url } from "../init/plan.ts";
import { type Fact, known } from "../observe/fact.ts";
import { findLeader, formatNames, listOutages, listProblems, type MemberReport } from "../observe/member-report.ts";
import { hasStarted } from "./add-member.ts";
import type { Observation } from "./observe-cluster.ts";
import type { SetupChoices } from "./options.ts";
import { nothingToDo, type Plan, type PlannedStep } from "./plan.ts";

interface ReplaceOptions {
  /** The new member, which has the name of the one that it replaces. */
  readonly plan: JoinPlan;
  readonly choices: SetupChoices;
  readonly settingsFile: string;
}

interface ReplaceObservation extends Observation {
  /** Whether this machine has the settings and the data of the new member. */
  readonly isSetUp: Fact<boolean>;
  /** The ID in this machine's certificate, if that is from a shared CA. */
  readonly machineId: Fact<string | undefined>;
}

/** The file exists from the removal of the old member until the command ends, and holds that member's ID in hex. */
export function locateReplaceProgress(settingsFile: string, name: string): string {
  return `${settingsFile}.replacing-${name}`;
}

export function formatOwnPeerUrl(plan: JoinPlan): string {
  return url(plan, { host: plan.address, port: plan.ports.peer });
}

/** @throws {AdminError} */
export function planReplacement(seen: ReplaceObservation, { choices, plan, settingsFile }: ReplaceOptions): Plan {
  const { name } = plan;
  const [members, removedId, peerUrl] = [known(seen.members), known(seen.progress), formatOwnPeerUrl(plan)];
  const former = members.find((member) => member.name === name);
  if (removedId === undefined && former !== undefined && isReplaced(seen, former, peerUrl)) {
    const note = "to replace it again and discard its data, stop it first";
    return nothingToDo(`${name} runs on this machine as a healthy member`, note);
  }
  // The replacement has this peer URL, and either has not started or has a different ID than the removed member.
  const isSuccessor = (member: MemberReport) =>
    includesUrl(member.peerUrls, peerUrl) &&
    (member.clientUrls.length === 0 || (removedId !== undefined && member.id.toString(16) !== removedId));
  const successor = members.find(isSuccessor);
  const dead = former === successor ? undefined : former;
  if (dead === undefined && successor === undefined && removedId === undefined) {
    throw invalidArgument(`there is no member ${name} to replace: the members are ${formatNames(members)}`);
  }
  const others = members.filter((member) => member !== dead && member !== successor);
  // After its promotion, the replacement may be the leader.
  checkMemberIsDead(
    seen,
    successor !== undefined && successor === findLeader(members) ? [...others, successor] : others,
    dead,
  );
  if (plan.certificates === undefined && others.every(({ peerUrls }) => peerUrls[0]!.startsWith("https:"))) {
    throw invalidArgument("the other members use TLS: add --tls");
  }
  const [joining, machineId] = [{ plan, peerUrl }, known(seen.machineId)];
  const steps: PlannedStep[] = [];
  if (dead !== undefined) {
    const text = `remove the dead member ${dead.shown} from the cluster`;
    steps.push({ kind: "remove-member", text, member: dead, requires: "dead" });
  }
  if (successor === undefined || !hasStarted(successor)) {
    steps.push({ kind: "add-self", ...joining }, { kind: "write-own-settings", ...joining, others, choices });
  }
  if (successor?.status === undefined) steps.push({ kind: "start-self", ...joining });
  steps.push({ kind: "promote-self", ...joining });
  if (machineId !== undefined) steps.push({ kind: "revoke-former", names: [name], machineId });
  const isRevokedByHand = plan.certificates !== undefined && machineId === undefined;
  return {
    title: `Replace ${dead?.shown ?? name} with this machine (${plan.address})`,
    notes: isRevokedByHand ? ["the CA is not shared, so this does not revoke the dead machine's certificate"] : [],
    steps,
    progress: { path: locateReplaceProgress(settingsFile, name), text: dead?.id.toString(16) },
  };
}

/** Whether the replacement is already complete, that is, the member is a healthy voter on this machine. */
function isReplaced(seen: ReplaceObservation, { isLearner, peerUrls, status }: MemberReport, peerUrl: string): boolean {
  if (isLearner || !includesUrl(peerUrls, peerUrl) || status === undefined || status.errors.length > 0) return false;
  const responding = known(seen.members).filter((one) => one.status !== undefined);
  return findProblems(seen, responding).length === 0 && known(seen.isSetUp);
}

/** An outage explains more than the alarms that it has left unknown. */
function findProblems(seen: Observation, members: readonly MemberReport[]): string[] {
  const outages = listOutages(members);
  return outages.length > 0 ? outages : listProblems(members, known(seen.alarms));
}

/** @throws {AdminError} if the member to replace is alive, or the other members are unhealthy */
function checkMemberIsDead(seen: Observation, others: readonly MemberReport[], dead: MemberReport | undefined): void {
  if (dead?.status !== undefined) throw new AdminError(`${dead.shown} is alive: it responds at ${dead.endpoint}`);
  const problems = findProblems(seen, others);
  if (problems.length > 0) throw new AdminError(`the other members are not healthy: ${problems.join("; ")}`);
  if (dead === undefined || !known(seen.alive).includes(dead)) return;
  const evidence = `it does not respond to this machine, but is connected to the leader ${findLeader(others)!.name}`;
  throw new AdminError(`${dead.shown} is alive: ${evidence}`);
}
