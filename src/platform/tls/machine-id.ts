// A shared CA gives each machine an ID, `m1/9f2c41d07a3e5b68`, which is the OU of its certificates and stays through
// renewals. So a machine can be revoked even if it renews meanwhile, and without revoking a successor of the same name.
import { createHash, type X509Certificate } from "node:crypto";

/** Undefined for certificates of clients, of an offline CA, and of earlier releases. */
export function findMachineId({ subject }: X509Certificate): string | undefined {
  return subject?.match(/(?<=^OU=).*/gm)?.find(isMachineId);
}

export function isMachineId(text: string): boolean {
  return /^[^/\n]+\/[\da-f]{16}$/.test(text);
}

/**
 * The serial number by which a CRL revokes a whole machine: the byte 0x4D, then the first 19 bytes of the ID's SHA-256.
 * Readers that know nothing of machines, such as upstream etcd, see an ordinary entry that matches no certificate.
 */
export function deriveMachineSerial(machineId: string): string {
  return `4D${createHash("sha256").update(machineId).digest("hex").slice(0, 38).toUpperCase()}`;
}
