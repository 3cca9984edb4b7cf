import { type Message, MessageType } from "./types.ts";

/** The fields a sender sets; all others are zero. */
export type Draft = Pick<Message, "type" | "to"> & Partial<Message>;

const noEntries: Message["entries"] = [];
const noMessages: readonly Message[] = [];

/** Fills in the fields that the draft omits, so that every message has the same shape. */
export function messageFrom(draft: Draft, from: bigint, term: number): Message {
  return {
    type: draft.type,
    to: draft.to,
    from: draft.from ?? from,
    term: draft.term ?? term,
    logTerm: draft.logTerm ?? 0,
    index: draft.index ?? 0,
    entries: draft.entries ?? noEntries,
    commit: draft.commit ?? 0,
    snapshot: draft.snapshot,
    reject: draft.reject ?? false,
    rejectHint: draft.rejectHint ?? 0,
    context: draft.context,
  };
}

/** Requests that are forwarded to the leader. They say nothing about this member's state, so they need no sync. */
const forwarded: ReadonlySet<number> = new Set<number>([
  MessageType.prop,
  MessageType.readIndex,
  MessageType.transferLeader,
]);

/**
 * Messages that depend on the term, but not on log entries that might still be lost: a leader may send entries while
 * its own disk writes them (raft thesis 10.2.1). Only the term must be durable: a member that forgot it could lead, or
 * follow another leader, in the same term again.
 */
const needsDurableTermOnly: ReadonlySet<number> = new Set<number>([
  MessageType.app,
  MessageType.snap,
  MessageType.heartbeat,
  MessageType.heartbeatResp,
  MessageType.timeoutNow,
  MessageType.readIndexResp,
]);

/**
 * Messages to send, in two queues: those that may go out before the local disk has caught up, and those that must wait
 * for it (votes, acknowledgements of entries, everything while the term is not durable).
 * Bounded by what one batch of inputs produces: at most an inflight window per follower and one response per input.
 */
export class Outbox {
  #beforeSync: Message[] = [];
  #afterSync: Message[] = [];

  add(message: Message, termIsDurable: boolean): void {
    const free = forwarded.has(message.type) || (termIsDurable && needsDurableTermOnly.has(message.type));
    (free ? this.#beforeSync : this.#afterSync).push(message);
  }

  get hasBeforeSync(): boolean {
    return this.#beforeSync.length > 0;
  }

  get hasAfterSync(): boolean {
    return this.#afterSync.length > 0;
  }

  takeBeforeSync(): readonly Message[] {
    if (this.#beforeSync.length === 0) return noMessages;
    const messages = this.#beforeSync;
    this.#beforeSync = [];
    return messages;
  }

  takeAfterSync(): readonly Message[] {
    if (this.#afterSync.length === 0) return noMessages;
    const messages = this.#afterSync;
    this.#afterSync = [];
    return messages;
  }
}
