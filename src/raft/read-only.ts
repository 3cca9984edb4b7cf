import type { Membership } from "./membership.ts";
import { quorumVote } from "./quorum.ts";

/** A linearizable read waiting for its index. `from` is 0n for a read of this member's own caller. */
export interface ReadRequest {
  readonly from: bigint;
  /** The reader chooses this value, and gets it back with the index. */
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
 *
 * The queue numbers the reads of its term, and heartbeats carry that number as their context. The reader's own context
 * would be unsafe: if a request arrives twice, a late acknowledgement of the first copy would confirm the second, and
 * with it reads that arrived after that heartbeat was sent.
 */
export class ReadOnlyQueue {
  /** The reads by their heartbeat context, in the order of arrival. */
  readonly #pending = new Map<string, PendingRead>();
  #lastNumber = 0;

  get size(): number {
    return this.#pending.size;
  }

  /** @returns the context for the heartbeat that confirms this read */
  add(request: ReadRequest, index: number): Buffer {
    const key = String(++this.#lastNumber);
    this.#pending.set(key, { request, index, acknowledged: new Set() });
    return Buffer.from(key);
  }

  /** The context of the newest read, to be sent with heartbeats. Confirming it confirms all earlier reads too. */
  lastContext(): Buffer | undefined {
    return this.#pending.size === 0 ? undefined : Buffer.from(String(this.#lastNumber));
  }

  /** Records a member's acknowledgement; returns the reads that a quorum has now confirmed, oldest first. */
  acknowledge(from: bigint, context: Buffer, membership: Membership): ConfirmedRead[] {
    const key = context.toString("latin1");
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
