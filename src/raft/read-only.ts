import type { Membership } from "./membership.ts";
import { quorumVote } from "./quorum.ts";

/** A linearizable read waiting for its index. `from` is 0n for a read of this member's own caller. */
export interface ReadRequest {
  readonly from: bigint;
  /** Identifies the request; chosen by the reader, unique in the cluster. Sent as the heartbeat context. */
  readonly context: Buffer;
}

export interface ConfirmedRead {
  readonly request: ReadRequest;
  /** The commit index when the request arrived. */
  readonly index: number;
}

interface PendingRead extends ConfirmedRead {
  readonly acknowledged: Set<bigint>;
}

/**
 * A leader's reads that wait until a quorum has confirmed its leadership by acknowledging a heartbeat sent after the
 * read arrived (raft thesis 6.4). Acknowledging a later heartbeat confirms all earlier reads too.
 */
export class ReadOnlyQueue {
  /** Insertion order is arrival order. */
  readonly #pending = new Map<string, PendingRead>();
  #lastContext: Buffer | undefined;

  get size(): number {
    return this.#pending.size;
  }

  /** A context that is already queued keeps its place and its index. */
  add(request: ReadRequest, index: number): void {
    const key = toKey(request.context);
    if (this.#pending.has(key)) return;
    this.#pending.set(key, { request, index, acknowledged: new Set() });
    this.#lastContext = request.context;
  }

  /** The context of the newest read, to be sent with heartbeats. Confirming it confirms all earlier reads too. */
  lastContext(): Buffer | undefined {
    return this.#pending.size === 0 ? undefined : this.#lastContext;
  }

  /** Records a member's acknowledgement; returns the reads that a quorum has now confirmed, oldest first. */
  acknowledge(from: bigint, context: Buffer, membership: Membership): ConfirmedRead[] {
    const key = toKey(context);
    const read = this.#pending.get(key);
    if (read === undefined) return [];
    read.acknowledged.add(from);
    const vote = quorumVote(membership, (id) => read.acknowledged.has(id) || undefined);
    if (vote !== "won") return [];
    const confirmed: ConfirmedRead[] = [];
    for (const [each, pending] of this.#pending) {
      this.#pending.delete(each);
      confirmed.push(pending);
      if (each === key) break;
    }
    return confirmed;
  }
}

function toKey(context: Buffer): string {
  return context.toString("latin1");
}
