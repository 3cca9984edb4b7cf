// The keys that stay on a member's machine when it is revoked, besides those with its machine ID. Pure functions.

import { type CaState, findOwnerId, type Issued, listRecords } from "./ca-state.ts";

/**
 * Up to release 1.4, `init` issued a client certificate for root, and left its files on its machine.
 * @returns the owner ID of the machine that got the files, if the record is that certificate or a renewal of it
 */
export function findInitMachine(state: CaState, record: Issued): string | undefined {
  if (record.kind !== "client" || record.name !== "root") return undefined;
  if (record.isFromInit !== undefined) return record.isFromInit ? record.issuedOn : undefined;
  // All certificates of one command begin at the same time, and `init` issued those of its own machine first.
  const records = listRecords(state).sort((a, b) => (a.sequence ?? 0) - (b.sequence ?? 0));
  const first = records.find(({ from, kind }) => from === record.from && kind !== "client");
  if (first === undefined) return undefined;
  const id = findOwnerId(first);
  // A machine with earlier certificates was being renewed, not set up.
  return records.find((one) => findOwnerId(one) === id) === first ? id : undefined;
}

/** What the operator has to know about a machine that is about to be revoked, one line each. */
export function describeLeftBehind(state: CaState, id: string): string[] {
  const member = state.issued.find((one) => findOwnerId(one) === id && one.kind === "member");
  if (member === undefined) return [];
  const { name, machineId } = member;
  const clients = state.issued.filter(({ kind, revokedAt }) => kind === "client" && revokedAt === undefined);
  const listNames = (isListed: (issuedOn: string | undefined) => boolean): string => {
    const listed = clients.filter((one) => findInitMachine(state, one) === undefined && isListed(one.issuedOn));
    return [...new Set(listed.map((one) => one.name))].sort().join(", ");
  };
  const hasRoot = clients.some((one) => findInitMachine(state, one) === id);
  // Only members with a shared CA issue certificates, and only those that have run with it.
  const hasCa = state.issued.some(
    (one) => one.issuedOn === id || (one.machineId === id && one.confirmedStep !== undefined),
  );
  const [issued, unknown] = [listNames((on) => on === id), hasCa ? listNames((on) => on === undefined) : ""];
  const advice = "To replace one, run etcdctl certs revoke NAME, and then etcdctl certs issue client NAME";
  return [
    hasRoot && `The client certificate for root that etcdctl init left on ${name} is revoked too`,
    issued !== "" && `These clients' certificates were issued on ${name}, and stay valid: ${issued}. ${advice}`,
    unknown !== "" &&
      `These clients' certificates may have been issued on ${name}, and stay valid: ${unknown}. ${advice}`,
    (hasCa || (hasRoot && machineId !== undefined)) &&
      `The disk of ${name} has the CA's key. Unless you erase it, only a new CA ends its access: etcdctl certs rotate-ca`,
  ].filter((line) => line !== false);
}
