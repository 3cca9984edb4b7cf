import { EtcdError } from "../../../src/platform/base/index.ts";
import type { Machine } from "../world/machine.ts";
import type { StateChecker } from "./state-checker.ts";

/** Compares a member's hash with the others'. Returns the compacted revision; undefined if it cannot respond. */
export async function hashOf(machine: Machine, state: StateChecker): Promise<number | undefined> {
  const { name, running } = machine;
  if (running === undefined) return undefined;
  const { member, incarnation } = running;
  try {
    const response = await member.storage.hashKv(0n);
    if (incarnation.isOver) return undefined;
    state.hashed(name, response);
    return response.compactRevision;
  } catch (error) {
    if (incarnation.isOver || error instanceof EtcdError || machine.explains(error)) return undefined;
    throw error;
  }
}
