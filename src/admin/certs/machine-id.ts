// Machine IDs, whose format and purpose platform/tls/machine-id.ts describes.

import { randomBytes } from "node:crypto";
import { findMachineId } from "../../platform/tls/index.ts";
import { loadCertificates } from "./holder-files.ts";

export function createMachineId(name: string): string {
  return `${name}/${randomBytes(8).toString("hex")}`;
}

/** Undefined if the file cannot be read, or its certificate has no ID. */
export async function loadMachineId(certFile: string): Promise<string | undefined> {
  const [certificate] = await loadCertificates(certFile);
  return certificate && findMachineId(certificate);
}

export function parseMachineName(machineId: string): string {
  return machineId.slice(0, machineId.indexOf("/"));
}
