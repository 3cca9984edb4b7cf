// Finds access that nobody should have any more: machines that `member remove` has not revoked, and leftover keys.

import { dirname } from "node:path";
import type { Finding } from "../../platform/base/index.ts";
import { CaFile } from "../certs/ca-file.ts";
import type { CaState } from "../certs/ca-state.ts";
import { FileWriter } from "../certs/file-writer.ts";
import { type HostSettings, readHostSettings } from "../certs/host-settings.ts";
import { findInitMachine } from "../certs/left-behind.ts";
import { loadMachineId } from "../certs/machine-id.ts";
import { listMachines, type Machine, queryUsage, unknownUsage } from "../certs/machines.ts";
import { resolveCaDirectory } from "../certs/paths.ts";
import { areUsedInPlace, locateStagedFiles } from "../certs/staged-files.ts";
import { finding } from "./catalog.ts";
import { type ClusterFacts, hasQuorum } from "./facts.ts";

/** This needs the shared CA of this machine's member, and finds nothing for a user who may not read it. */
export async function examineMachines(settingsFile: string, facts: ClusterFacts): Promise<Finding[]> {
  return hasQuorum(facts) ? examineSharedCa(settingsFile, facts).catch(() => []) : [];
}

async function examineSharedCa(settingsFile: string, facts: ClusterFacts): Promise<Finding[]> {
  const host = await readHostSettings(settingsFile);
  if (!host?.settings.autoRenewCerts || !facts.members?.some(({ name }) => name === host.name)) return [];
  const place = { directory: dirname(host.files.caBundle[0]!), isShared: true, writer: FileWriter.forUser() };
  const state = await new CaFile(place).read();
  if (state === undefined) return [];
  const lost = await listRemoved(state, host, facts);
  return [
    ...lost.map(({ id, name }) => finding("machine-lost", name, { machineId: id })),
    ...examineRootCertificate(state),
    ...(await examineStagedKeys(state, resolveCaDirectory(settingsFile, ""))),
  ];
}

async function listRemoved(state: CaState, host: HostSettings, { members = [] }: ClusterFacts): Promise<Machine[]> {
  // A member that stays has a former machine ID after a move, but its new keys have replaced those.
  const isRemoved = (one: Machine): boolean =>
    one.kind === "member" && one.state !== "revoked" && !members.some(({ name }) => name === one.name);
  if (!listMachines(state, unknownUsage).some(isRemoved)) return [];
  return listMachines(state, await queryUsage(state, host)).filter((one) => isRemoved(one) && one.state === "lost");
}

function examineRootCertificate(state: CaState): Finding[] {
  const valid = state.issued.filter(({ revokedAt }) => revokedAt === undefined);
  const [id] = valid.flatMap((record) => findInitMachine(state, record) ?? []);
  if (id === undefined) return [];
  const machine = state.issued.find(({ machineId }) => machineId === id)?.name ?? id;
  return [finding("root-certificate-left", "root", { machine })];
}

/** A machine that has confirmed its certificate has its own files, so the copy here is not the only one. */
async function examineStagedKeys(state: CaState, caDirectory: string): Promise<Finding[]> {
  const findings: Finding[] = [];
  for (const machine of listMachines(state, unknownUsage)) {
    if (!machine.isConfirmed || machine.state === "revoked") continue;
    const staged = locateStagedFiles(caDirectory, machine);
    if ((await loadMachineId(staged.files.pairs[0]!.cert)) !== machine.id || (await areUsedInPlace(staged))) continue;
    findings.push(finding("keys-left", machine.name, { path: staged.keyDirectory }));
  }
  return findings;
}
