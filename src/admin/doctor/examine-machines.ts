// Finds the machines that still have valid certificates after `member remove`, which revokes nothing.

import { dirname } from "node:path";
import type { Finding } from "../../platform/base/index.ts";
import { CaFile } from "../certs/ca-file.ts";
import { FileWriter } from "../certs/file-writer.ts";
import { readHostSettings } from "../certs/host-settings.ts";
import { listMachines, type Machine, queryUsage, unknownUsage } from "../certs/machines.ts";
import { finding } from "./catalog.ts";
import { type ClusterFacts, hasQuorum } from "./facts.ts";

/** This needs the shared CA of this machine's member, and finds nothing for a user who may not read it. */
export async function examineMachines(settingsFile: string, facts: ClusterFacts): Promise<Finding[]> {
  const lost = hasQuorum(facts) ? await listRemoved(settingsFile, facts).catch(() => []) : [];
  return lost.map(({ id, name }) => finding("machine-lost", name, { machineId: id }));
}

async function listRemoved(settingsFile: string, { members = [] }: ClusterFacts): Promise<Machine[]> {
  const host = await readHostSettings(settingsFile);
  if (!host?.settings.autoRenewCerts || !members.some(({ name }) => name === host.name)) return [];
  const place = { directory: dirname(host.files.caBundle[0]!), isShared: true, writer: FileWriter.forUser() };
  const state = await new CaFile(place).read();
  // A member that stays has a former machine ID after a move, but its new keys have replaced those.
  const isRemoved = (one: Machine): boolean =>
    one.kind === "member" && one.state !== "revoked" && !members.some(({ name }) => name === one.name);
  if (state === undefined || !listMachines(state, unknownUsage).some(isRemoved)) return [];
  return listMachines(state, await queryUsage(state, host)).filter((one) => isRemoved(one) && one.state === "lost");
}
