import { EntryType, type RaftNode } from "../../../raft/index.ts";
import { decodeEntry } from "../../../wire/protobuf/index.ts";

export type CommittedLog = Pick<RaftNode, "firstIndex" | "appliedIndex" | "entries">;

/**
 * The protobuf tags that begin a put, a delete and a transaction. These entries may be large and revoke no lease, so
 * they are not decoded.
 */
const writeTags: ReadonlySet<number | undefined> = new Set([0x22, 0x2a, 0x32]);

/** Finds revocations in the entries that are committed but not applied yet. Each entry is examined once. */
export class PendingRevocations {
  readonly #log: CommittedLog;
  /** The last index at which each lease is revoked, in order of the indexes. */
  readonly #indexes = new Map<bigint, number>();
  #examinedIndex = 0;

  constructor(log: CommittedLog) {
    this.#log = log;
  }

  /** False if no unapplied entry up to this committed index revokes the lease. */
  mayRevoke(id: bigint, committedIndex: number): boolean {
    const { appliedIndex, firstIndex } = this.#log;
    for (const [lease, index] of this.#indexes) {
      if (index > appliedIndex) break;
      this.#indexes.delete(lease);
    }
    const nextIndex = Math.max(this.#examinedIndex, appliedIndex) + 1;
    // A snapshot that is not applied yet has replaced the entries.
    if (appliedIndex + 1 < firstIndex) return true;
    if (nextIndex <= committedIndex) {
      for (const entry of this.#log.entries(nextIndex, committedIndex + 1, Number.POSITIVE_INFINITY)) {
        const lease = entry.type === EntryType.normal ? findRevokedLease(entry.data) : undefined;
        if (lease === undefined) continue;
        this.#indexes.delete(lease);
        this.#indexes.set(lease, entry.index);
      }
      this.#examinedIndex = committedIndex;
    }
    return this.#indexes.has(id);
  }
}

/** @throws {ProtobufError} for an entry that will stop the member when it is applied */
function findRevokedLease(data: Buffer): bigint | undefined {
  if (data.length === 0 || writeTags.has(data[0])) return undefined;
  const content = decodeEntry(data);
  return content.kind === "v3" ? content.request.leaseRevoke?.id : undefined;
}
