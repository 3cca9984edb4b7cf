// A shared CA gives each machine an ID, `m1/9f2c41d07a3e5b68`, which is the OU of its certificates and stays through
// renewals. So a machine can be revoked even if it renews meanwhile, and without revoking a successor of the same name.

import { randomBytes, type X509Certificate } from "node:crypto";
import { loadCertificates } from "./holder-files.ts";

export function createMachineId(name: string): string {
  return `${name}/${randomBytes(8).toString("hex")}`;
}

/** Undefined for certificates of clients, of an offline CA, and of earlier releases. */
export function findMachineId({ subject }: X509Certificate): string | undefined {
  return /^OU=([^/\n]+\/[\da-f]{16})$/m.exec(subject ?? "")?.[1];
}

/** Also undefined if the file cannot be read. */
export async function loadMachineId(certFile: string): Promise<string | undefined> {
  const [certificate] = await loadCertificates(certFile);
  return certificate && findMachineId(certificate);
}

export function parseMachineName(machineId: string): string {
  return machineId.slice(0, machineId.indexOf("/"));
}
