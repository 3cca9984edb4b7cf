// The machines that have certificates of a CA. A name may have several: a lost one, its successor, and files that were
// issued but never used. The CA cannot tell them apart, so each member is asked which certificate it presents.

import { join } from "node:path";
import { findMachineId } from "../../platform/tls/index.ts";
import { isOccupied } from "../../store/datadir/layout/index.ts";
import { findKnownMembers } from "../observe/known-members.ts";
import { getPeerTls, queryPeer } from "../peer-queries.ts";
import { type CaState, findOwnerId, type HolderKind, type Issued } from "./ca-state.ts";
import { loadCertificates } from "./holder-files.ts";
import type { HostSettings } from "./host-settings.ts";

type MachineState =
  /** The machine runs this command or a member that responds. */
  | "current"
  /** The machine ran a member that has since been removed or now runs on another machine. */
  | "lost"
  /** The machine's certificates are newer than those in use, so they may be meant for a member that is being added. */
  | "unused"
  | "revoked"
  /** A proxy, a client, or a member that does not respond. */
  | "unknown";

/** All unexpired certificates with one machine ID; or those with one name and no ID, such as a client's. */
export interface Machine {
  /** See `findOwnerId`. */
  readonly id: string;
  readonly name: string;
  readonly kind: HolderKind;
  readonly hosts: readonly string[];
  readonly state: MachineState;
  /** Whether the machine has confirmed that it renews its own certificate. Such a member holds the CA's key. */
  readonly isConfirmed: boolean;
}

/** Which certificates the cluster uses. */
export interface Usage {
  /** The certificates of this machine and of the members that respond. */
  readonly certificates: readonly { readonly serialNumber: string; readonly machineId: string | undefined }[];
  /** The members of the cluster, or undefined if no running member supplied the list. */
  readonly members: readonly { readonly name: string; readonly isIdentified: boolean }[] | undefined;
}

export const unknownUsage: Usage = { certificates: [], members: undefined };

/**
 * Asks each member which certificate it presents. The caller must not hold the CA's lock. It must read `state` first,
 * so that a machine that joins during the query is not in `state` and cannot be classified as lost.
 */
export async function queryUsage(state: CaState, host: HostSettings | undefined): Promise<Usage> {
  if (host === undefined) return unknownUsage;
  const { settings, files } = host;
  const own = (await Promise.all(files.pairs.map(({ cert }) => loadCertificates(cert))))
    .flatMap((chain) => chain.slice(0, 1))
    .map((one) => ({ serialNumber: one.serialNumber, machineId: findMachineId(one) }));
  if (!(await isOccupied(join(settings.dataDir, "member")))) return { certificates: own, members: undefined };
  const { members, source } = await findKnownMembers(settings);
  const query = (url: string) => queryPeer(getPeerTls(settings), url, "/version");
  const pages = await Promise.all(members.map(({ peerUrls }) => Promise.any(peerUrls.map(query)).catch(() => {})));
  const presented = pages.map((page) => page?.certificate);
  const listed = members.map(({ name }, at) => ({ name, isIdentified: findOwner(state, presented[at]) !== undefined }));
  return {
    certificates: [...own, ...presented.filter((one) => one !== undefined)],
    members: source.kind === "member" ? listed : undefined,
  };
}

/** Undefined for a certificate of another CA. */
function findOwner({ issued }: CaState, certificate: Usage["certificates"][number] | undefined): string | undefined {
  if (certificate === undefined) return undefined;
  const { serialNumber, machineId } = certificate;
  const record = issued.find((one) => one.serialNumber === serialNumber || (machineId && one.machineId === machineId));
  return record && findOwnerId(record);
}

/** Sorted by name, then the newest first. */
export function listMachines(state: CaState, { certificates, members }: Usage): Machine[] {
  const inUse = new Set(certificates.map((one) => findOwner(state, one)));
  // Records are ordered newest first, so the index of a machine's last record gives its relative age.
  const all = [...Map.groupBy(state.issued, findOwnerId)]
    .map(([id, records]) => ({ ...describeRecords(id, records), age: state.issued.indexOf(records.at(-1)!) }))
    .sort((a, b) => a.age - b.age);
  const current = all.filter(({ id }) => inUse.has(id));
  const classify = ({ id, name, kind, isConfirmed, isRevoked, age }: (typeof all)[number]): MachineState => {
    if (isRevoked) return "revoked";
    if (inUse.has(id)) return "current";
    // A member that has not started has no name yet, so it could be on any of the machines.
    const mayBeSilent = members?.some((one) => !one.isIdentified && (one.name === name || one.name === "")) ?? true;
    if (kind !== "member" || mayBeSilent) return "unknown";
    const reference = current.findLast((one) => one.name === name) ?? current.at(-1);
    return isConfirmed || (reference !== undefined && age > reference.age) ? "lost" : "unused";
  };
  return all
    .map((one) => {
      const { age: _, isRevoked: __, ...facts } = one;
      return { ...facts, state: classify(one) };
    })
    .sort((a, b) => Number(a.name > b.name) - Number(a.name < b.name));
}

function describeRecords(id: string, records: readonly Issued[]): Omit<Machine, "state"> & { isRevoked: boolean } {
  const { name, kind, hosts } = records.find((one) => one.kind !== "admin" && one.kind !== "backup") ?? records[0]!;
  return {
    id,
    name,
    kind: kind === "admin" || kind === "backup" ? "member" : kind,
    hosts,
    isRevoked: records.every(({ revokedAt }) => revokedAt !== undefined),
    isConfirmed: records.some(({ confirmedStep }) => confirmedStep !== undefined),
  };
}
