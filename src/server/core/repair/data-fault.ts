import { RaftError } from "../../../raft/index.ts";
import { isDamage } from "../../../store/backend/index.ts";
import type { PeerAddresses } from "../../../store/datadir/state/index.ts";
import { CorruptPageError } from "../../../store/mvcc/index.ts";

/** Why a member cannot continue with its data. It is plain JSON, as one process passes it to the next. */
export interface DataFault {
  /**
   * - damaged: the backend fails its checksums.
   * - diverged: the backend differs from that of a majority.
   * - log: the WAL may have lost a vote or an acknowledged entry.
   * - conflict: the leader lacks entries that this member has committed. This is never repaired automatically.
   */
  readonly kind: "damaged" | "diverged" | "log" | "conflict";
  readonly cause: string;
  /** The member could not continue with this damage. */
  readonly isFatal?: boolean;
  /** No checksum shows this damage, so an inspection cannot refute it. */
  readonly isHidden?: boolean;
  /** The other members. Empty if this one has not loaded them. */
  readonly peers: readonly PeerAddresses[];
}

/** Copies only the members' URLs. The IDs are bigints, which JSON cannot represent. */
export function listAddresses(members: readonly PeerAddresses[]): PeerAddresses[] {
  return members.map(({ peerUrls, clientUrls = [] }) => ({ peerUrls, clientUrls }));
}

/** A fatal error that the next start can repair. */
export class RepairNeededError extends Error {
  override readonly name = "RepairNeededError";
  readonly fault: DataFault;

  constructor(fault: DataFault) {
    super(fault.cause);
    this.fault = fault;
  }
}

export function isStoreDamage(error: unknown): boolean {
  return isDamage(error) || isMalformed(error);
}

/** Whether data was invalid although it passed its checksums. */
export function isMalformed(error: unknown): boolean {
  return listCauses(error).some((cause) => cause instanceof CorruptPageError);
}

/** The kind of fault that a fatal error proves, if any. */
export function classifyFailure(error: unknown): DataFault["kind"] | undefined {
  if (error instanceof RaftError && error.code === "commitBeyondLog") return "log";
  if (error instanceof RaftError && error.code === "committedConflict") return "conflict";
  return isStoreDamage(error) ? "damaged" : undefined;
}

/** Returns the message that names the damage. Any key is removed, as the text is served without authentication. */
export function describeDamage(error: unknown): string {
  const innermost = listCauses(error).findLast((cause) => !("errno" in cause));
  return (innermost?.message ?? String(error)).replace(/ at key \w+/, "");
}

function listCauses(error: unknown): Error[] {
  return error instanceof Error ? [error, ...listCauses(error.cause)] : [];
}
