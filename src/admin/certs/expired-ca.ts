// No certificate outlives its CA. So once the CA has expired, no machine can connect to another to follow a rotation,
// and all of them need new files.
import { X509Certificate } from "node:crypto";
import { expiredCaRemedy } from "../../platform/base/index.ts";
import { AdminError } from "../error.ts";
import type { Ca } from "./ca.ts";
import { listRecords } from "./ca-state.ts";
import type { Recipient } from "./distributor.ts";

export function isExpired(certificate: X509Certificate, now: Date): boolean {
  return certificate.validToDate <= now;
}

/** Names the present time too, because a wrong clock has the same effect. */
export function describeExpiry({ certificate }: Ca, now: Date): string {
  const [end, today] = [certificate.validToDate, now].map((date) => date.toISOString().slice(0, 10));
  return `the CA expired on ${end}, and this machine's date is ${today}: ${expiredCaRemedy}`;
}

/** @throws {AdminError} */
export function checkNotExpired(ca: Ca, now: Date): void {
  if (isExpired(ca.certificate, now)) throw new AdminError(describeExpiry(ca, now));
}

/**
 * Lists the holders that an expired CA has left without a valid certificate. It is empty unless the signing CA has
 * expired, or the former one. Revoked holders are left out, and so are those whose certificate had expired before.
 * @param members - The cluster's members, if they are known. They are listed even if the CA has dropped their records.
 */
export function listStranded(
  ca: Ca,
  { now, members }: { readonly now: Date; readonly members: readonly Omit<Recipient, "kind">[] | undefined },
): Recipient[] {
  const { signing, former = signing.certificate } = ca.state;
  const expired = [signing.certificate, former]
    .map((pem) => new X509Certificate(pem))
    .find((one) => isExpired(one, now));
  if (expired === undefined) return [];
  const records = listRecords(ca.state).toSorted((a, b) => (b.sequence ?? 0) - (a.sequence ?? 0));
  const stranded = new Map<string, Recipient | undefined>();
  for (const { name, kind, hosts, to, revokedAt } of records) {
    if (kind === "admin" || kind === "backup" || stranded.has(name)) continue;
    const wasInUse =
      kind === "member" && members !== undefined
        ? members.some((one) => one.name === name)
        : new Date(to) >= expired.validToDate;
    stranded.set(name, wasInUse && revokedAt === undefined && new Date(to) <= now ? { name, kind, hosts } : undefined);
  }
  for (const { name, hosts } of members ?? [])
    if (!stranded.has(name)) stranded.set(name, { name, kind: "member", hosts });
  return [...stranded.values()].filter((one) => one !== undefined).sort((a, b) => (a.name < b.name ? -1 : 1));
}
