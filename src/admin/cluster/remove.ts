// etcdctl cluster remove: takes members and proxies out of a cluster, and revokes their certificates.

import type { Machine } from "../certs/machines.ts";
import { AdminError, invalidArgument } from "../error.ts";
import { type Fact, known } from "../observe/fact.ts";
import { formatNames, type MemberReport } from "../observe/member-report.ts";
import type { Observation } from "./observe-cluster.ts";
import { type Plan, type PlannedStep, parseProgress } from "./plan.ts";

export interface RemoveOptions {
  readonly names: readonly string[];
  /** Whether `names` are those to keep. */
  readonly isInverted: boolean;
  /** Keeps members and proxies that are running. */
  readonly isDeadOnly: boolean;
  readonly keepsProxies: boolean;
  readonly settingsFile: string;
}

interface RemovalObservation extends Observation {
  /** Whether the members share a CA, of which this machine need not have a copy. */
  readonly hasSharedCa: Fact<boolean>;
}

/** The file lists machine IDs as JSON, and exists until all running members know that these are revoked. */
export function locateRemovalProgress(settingsFile: string): string {
  return `${settingsFile}.revoking`;
}

interface RemovalPlan extends Plan {
  readonly details: { readonly removed: readonly string[]; readonly running: readonly string[] };
}

/** @throws {AdminError} */
export function planRemoval(seen: RemovalObservation, options: RemoveOptions): RemovalPlan {
  const { isDeadOnly, isInverted, names } = options;
  const [members, own, ca] = [known(seen.members), known(seen.own), known(seen.ca)];
  if (ca?.isShared && own === undefined) {
    throw new AdminError("this machine has a CA, but no member of this cluster: run this on the machine of a member");
  }
  const listed = known(seen.proxies).proxies;
  const proxies = listed.filter(({ isConnected }) => isConnected);
  // If no leader responds, any member may be alive.
  const alive = isDeadOnly || seen.alive.isKnown ? known(seen.alive) : members;
  const spared = [...(isDeadOnly ? [...alive, ...proxies] : []), ...(options.keepsProxies ? listed : [])];
  // Members forget their proxies at a restart, so one without any contact may be running.
  const running = [...alive, ...listed.filter(({ isConnected, lastContact }) => isConnected || lastContact === null)];
  const isChosen = ({ name }: { readonly name: string }): boolean =>
    names.includes(name) !== isInverted && !spared.some((one) => one.name === name);
  // Dead members are removed first, which shrinks the quorum without losing a live vote.
  const leaving = members.filter(isChosen).sort((a, b) => Number(isUp(a)) - Number(isUp(b)));
  const begun = parseProgress<string[]>(known(seen.progress)) ?? [];
  const machines = (ca?.machines ?? [])
    .filter((one) => one.kind !== "client" && (one.state === "revoked" ? begun.includes(one.id) : isChosen(one)))
    // A member that stays may use a certificate with another name.
    .filter(({ name, state }) => state !== "current" || leaving.some((member) => member.name === name));
  const staying = members.filter((member) => !leaving.includes(member));
  checkRemoval(leaving, staying);
  if (machines.some(({ name }) => name === own?.member.name)) {
    const reason = `${own!.member.name} cannot pass on its own revocation`;
    throw invalidArgument(`${reason}: run this command on the machine of a member that stays`);
  }
  // A caller may pass these names to another removal, so they omit a pending revocation that it has not chosen.
  const removed = [...new Set([...leaving, ...machines.filter(isChosen)].map(({ name }) => name))];
  const present = [...leaving, ...proxies.filter(isChosen)];
  if (present.length > 0 && !ca?.isShared && known(seen.hasSharedCa)) {
    const reason = `this machine has no copy of the cluster's CA, so it cannot revoke ${formatNames(present)}`;
    throw new AdminError(`${reason}: run this on the machine of a member that stays, and has pki/authority.json`);
  }
  const ids = machines.map(({ id }) => id);
  const text = ids.length === 0 ? undefined : JSON.stringify(ids);
  const selection = `${isInverted ? "besides" : "named"} ${names.join(", ")}`;
  const nothing = `the cluster has no ${isDeadOnly ? "dead " : ""}member or certificate ${selection}`;
  const isSecure = members.some(({ clientUrls }) => clientUrls.some((url) => url.startsWith("https:")));
  const resumed = "Complete the revocation of an earlier removal";
  return {
    title: removed.length > 0 ? `Remove ${removed.join(", ")} from the cluster` : ids.length > 0 ? resumed : nothing,
    notes: [
      ...describeLeftovers(present, machines, isSecure),
      ...(leaving.length > 0 ? describeTolerance(staying) : []),
    ],
    steps: [
      ...leaving.map((member) => toRemoval(member, isDeadOnly)),
      ...(machines.length === 0 ? [] : [{ kind: "revoke-machines", ids } as const]),
    ],
    details: { removed, running: removed.filter((name) => running.some((one) => one.name === name)) },
    ...(ca?.isShared && { progress: { path: locateRemovalProgress(options.settingsFile), text } }),
  };
}

function isUp({ status }: MemberReport): boolean {
  return status !== undefined;
}

/** @throws {AdminError} unless the cluster keeps a voter, and loses no running member while another one is down */
function checkRemoval(leaving: readonly MemberReport[], staying: readonly MemberReport[]): void {
  const voters = staying.filter(({ isLearner }) => !isLearner);
  if (voters.length === 0) throw invalidArgument("a cluster cannot remove all its voting members");
  const [running, down] = [leaving.find((one) => isUp(one) && !one.isLearner), voters.find((one) => !isUp(one))];
  if (running === undefined || down === undefined) return;
  throw new AdminError(`the cluster needs ${running.name} while ${down.shown} is down: start or remove that one first`);
}

function describeLeftovers(
  present: readonly { readonly name: string }[],
  machines: readonly Machine[],
  isSecure: boolean,
): string[] {
  return present.map(({ name }) => {
    const advice = `on ${name}, run systemctl disable --now etcd etcd-backup.timer; its files stay there`;
    const isRevoked = machines.some((machine) => machine.name === name);
    if (isRevoked) return advice;
    const remedy = isSecure ? `; on the machine with the CA, run etcdctl certs revoke ${name}` : "";
    return `${advice}. It can still connect: this machine has no CA with its certificate${remedy}`;
  });
}

function describeTolerance(staying: readonly MemberReport[]): string[] {
  const voters = staying.filter(({ isLearner }) => !isLearner).length;
  return voters > 2 ? [] : ["with fewer than three voting members, the failure of one stops the cluster"];
}

function toRemoval(member: MemberReport, isDeadOnly: boolean): PlannedStep {
  const text = `remove the ${isUp(member) ? "" : "dead "}member ${member.shown}`;
  const otherwise = isDeadOnly ? "dead" : "quorum";
  return {
    kind: "remove-member",
    text,
    member,
    requires: isUp(member) && !member.isLearner ? "healthy-voters" : otherwise,
  };
}
