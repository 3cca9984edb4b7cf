// A shared CA gives each machine an ID such as `m1/9f2c41d07a3e5b68`. The ID is the OU of the machine's certificates
// and does not change on renewal. Revoking the ID therefore also covers certificates that were renewed in the meantime,
// but not those of a later machine with the same name.
import { createHash, type X509Certificate } from "node:crypto";

/** Returns undefined for client certificates, and for those issued by an offline CA or by an earlier release. */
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
