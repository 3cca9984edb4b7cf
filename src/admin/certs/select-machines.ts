// Selects the machines for `certs revoke`. A revocation cannot be undone, so all operands are checked beforehand.

import { isMachineId } from "../../platform/tls/index.ts";
import { AdminError, invalidArgument } from "../error.ts";
import type { CaState } from "./ca-state.ts";
import { parseMachineName } from "./machine-id.ts";
import { listMachines, type Machine, type Usage } from "./machines.ts";

export interface RevokeRequest {
  /** Names and machine IDs. */
  readonly operands: readonly string[];
  /** Adds all lost machines. */
  readonly lost: boolean;
  /** Allows current machines, all machines of a name, and IDs that the CA does not know. */
  readonly force: boolean;
}

/** Includes machines that are revoked already. @throws {AdminError} */
export function selectMachines(
  { operands, lost, force }: RevokeRequest,
  { state, usage }: { readonly state: CaState; readonly usage: Usage },
): Machine[] {
  const machines = listMachines(state, usage);
  const selected = operands.flatMap((operand) => {
    const found = machines.filter(({ id, name }) => id === operand || name === operand);
    if (found.length === 0) return [describeUnknown(operand, { machines, force })];
    if (!force) checkUnambiguous(operand, found);
    return found;
  });
  if (lost) checkAllIdentified(usage);
  return [...new Set([...selected, ...machines.filter((one) => lost && one.state === "lost")])];
}

/**
 * Describes a machine that the CA has no record of, so that --force can revoke it. A CA restored from a backup lacks
 * the machines that were added later, and every CA forgets machines whose certificates have expired.
 */
function describeUnknown(
  id: string,
  { machines, force }: { readonly machines: readonly Machine[]; readonly force: boolean },
): Machine {
  if (!isMachineId(id)) {
    const names = new Set(machines.filter(({ state }) => state !== "revoked").map(({ name }) => name));
    throw invalidArgument(`${id} has no valid certificate. Valid certificates: ${[...names].join(", ") || "none"}`);
  }
  if (!force) throw invalidArgument(`the CA knows no machine ${id}: see etcdctl certs show, or use --force`);
  return { id, name: parseMachineName(id), kind: "member", hosts: [], state: "unknown", isConfirmed: false };
}

function checkUnambiguous(operand: string, found: readonly Machine[]): void {
  const valid = found.filter(({ state }) => state !== "revoked");
  const hasCurrent = valid.some(({ state }) => state === "current");
  if (valid.length > 1 && (hasCurrent || valid.filter(({ id }) => isMachineId(id)).length > 1)) {
    const listed = valid.map(({ id, state }) => (state === "unknown" ? id : `${id} (${state})`)).join(", ");
    throw new AdminError(`${operand} names several machines: ${listed}; give an ID, or use --force to revoke them all`);
  }
  if (!hasCurrent) return;
  const advice = "remove the member first and run this on another member's machine, or use --force";
  throw new AdminError(`${operand} is a current member, which a revocation would cut off: ${advice}`);
}

/** Requires the certificate of every member, since a member that presents none might run on any of the machines. */
function checkAllIdentified({ members }: Usage): void {
  const advice = "start all members, or give the IDs that etcdctl certs show lists";
  if (members === undefined) throw new AdminError(`cannot tell which machines are lost: no member responds; ${advice}`);
  const silent = members.filter(({ isIdentified }) => !isIdentified).map(({ name }) => name || "a new member");
  if (silent.length === 0) return;
  const reason = `no response with a certificate of this CA from ${silent.join(", ")}`;
  throw new AdminError(`cannot tell which machines are lost: ${reason}; ${advice}`);
}
