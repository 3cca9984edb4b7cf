// etcdctl cluster remove: takes members and proxies out of a cluster, and revokes their certificates. The plan follows
// from the member list and the CA alone, so a repeated command completes an interrupted one.

import { CaFile } from "../certs/ca-file.ts";
import { listMachines, type Machine, queryUsage } from "../certs/machines.ts";
import { CertManager } from "../certs/manager.ts";
import { type CertPaths, locateCa } from "../certs/paths.ts";
import { recordChange } from "../durable-changes.ts";
import { AdminError, invalidArgument } from "../error.ts";
import { findLeader, type MemberReport } from "../observe/member-report.ts";
import { removeMember } from "./add-member.ts";
import type { ClusterAccess } from "./cluster-access.ts";
import { listProxies } from "./list-proxies.ts";
import { findLocalMember } from "./local-member.ts";
import type { TaskOptions } from "./options.ts";
import type { Step, Task } from "./steps.ts";

/** The timeout is short because the members that stay should already be healthy. */
const healthCheckMs = 15_000;

interface RemoveOptions extends CertPaths, Pick<TaskOptions, "now"> {
  readonly names: readonly string[];
  /** Whether `names` are those to keep. */
  readonly isInverted: boolean;
  /** Keeps members and proxies that are running. */
  readonly isDeadOnly: boolean;
  readonly keepsProxies: boolean;
}

/** @throws {AdminError} */
export async function planRemoval(access: ClusterAccess, options: RemoveOptions): Promise<Task> {
  const { isDeadOnly, isInverted, names } = options;
  const members = await access.members();
  const own = await findLocalMember(options.settingsFile, members);
  const place = await locateCa(options);
  const ca = await new CaFile(place).read();
  if (ca !== undefined && own === undefined && place.isShared) {
    throw new AdminError("this machine has a CA, but no member of this cluster: run this on the machine of a member");
  }
  const listed = (await listProxies(members, options)).proxies;
  const proxies = listed.filter(({ isConnected }) => isConnected);
  const alive = await access.selectAlive(members).catch((error) => (isDeadOnly ? Promise.reject(error) : members));
  const spared = [...(isDeadOnly ? [...alive, ...proxies] : []), ...(options.keepsProxies ? listed : [])];
  // Members forget their proxies at a restart, so one without any contact may be running.
  const running = [...alive, ...listed.filter(({ isConnected, lastContact }) => isConnected || lastContact === null)];
  const isChosen = ({ name }: { readonly name: string }): boolean =>
    names.includes(name) !== isInverted && !spared.some((one) => one.name === name);
  // Dead members are removed first, which shrinks the quorum without losing a live vote.
  const leaving = members.filter(isChosen).sort((a, b) => Number(isUp(a)) - Number(isUp(b)));
  const known = ca === undefined ? [] : listMachines(ca, await queryUsage(ca, own?.settings));
  const machines = known
    .filter((machine) => machine.kind !== "client" && machine.state !== "revoked" && isChosen(machine))
    // A member that stays may use a certificate with another name.
    .filter(({ name, state }) => state !== "current" || leaving.some((member) => member.name === name));
  const staying = members.filter((member) => !leaving.includes(member));
  checkRemoval(leaving, staying);
  if (machines.some(({ name }) => name === own?.member.name)) {
    const reason = `${own!.member.name} cannot pass on its own revocation`;
    throw invalidArgument(`${reason}: run this command on the machine of a member that stays`);
  }
  const removed = [...new Set([...leaving, ...machines].map(({ name }) => name))];
  const present = [...leaving, ...proxies.filter(isChosen)];
  const selection = `${isInverted ? "besides" : "named"} ${names.join(", ")}`;
  const nothing = `the cluster has no ${isDeadOnly ? "dead " : ""}member or certificate ${selection}`;
  return {
    title: removed.length > 0 ? `Remove ${removed.join(", ")} from the cluster` : nothing,
    notes: [...describeLeftovers(present, machines), ...(leaving.length > 0 ? describeTolerance(staying) : [])],
    steps: [
      ...leaving.map((member) => removeStep(access, member)),
      ...(machines.length === 0 ? [] : [revokeStep(options, machines)]),
    ],
    details: { removed, running: removed.filter((name) => running.some((one) => one.name === name)) },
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

function describeLeftovers(present: readonly { readonly name: string }[], machines: readonly Machine[]): string[] {
  return present.map(({ name }) => {
    const advice = `on ${name}, run systemctl disable --now etcd; its files stay there`;
    const isRevoked = machines.some((machine) => machine.name === name);
    return isRevoked ? advice : `${advice}. It can still connect: this machine has no CA with its certificate`;
  });
}

function describeTolerance(staying: readonly MemberReport[]): string[] {
  const voters = staying.filter(({ isLearner }) => !isLearner).length;
  return voters > 2 ? [] : ["with fewer than three voting members, the failure of one stops the cluster"];
}

function removeStep(access: ClusterAccess, member: MemberReport): Step {
  return {
    text: `remove the ${isUp(member) ? "" : "dead "}member ${member.shown}`,
    async run() {
      if (isUp(member) && !member.isLearner) {
        // A member may have failed, or leadership may have moved, while the operator read the plan.
        const members = await access.waitUntilHealthy(healthCheckMs, ({ isLearner }) => isLearner);
        if (findLeader(members)?.id === member.id) await access.transferLeadership(member, members);
      }
      await removeMember(access, member);
      return undefined;
    },
  };
}

export function revokeStep(options: CertPaths & Pick<RemoveOptions, "now">, machines: readonly Machine[]): Step {
  const ids = machines.map(({ id }) => id);
  return {
    text: `revoke the certificates of ${ids.join(", ")}`,
    async run(reporter) {
      const manager = await CertManager.open({ ...options, now: options.now(), reporter, mayCreate: false });
      try {
        await manager.revoke({ operands: ids, lost: false, force: true });
        recordChange("the certificates are revoked");
        await manager.share();
        for (const command of manager.pendingCopies()) reporter.info(`now run: ${command}`);
      } finally {
        manager.close();
      }
      return undefined;
    },
  };
}
