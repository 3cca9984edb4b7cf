// Finding the oldest key below a prefix takes a read of all its keys, so the waiters for one name share that read. It
// yields the front of the queue. Later keys are younger, so the first of these that still exists is the oldest of all.
import { prefixEnd } from "../../platform/base/index.ts";
import type { RequiredPermission } from "../../store/auth/index.ts";
import { etcdserverpb } from "../../wire/protobuf/index.ts";
import { decodePayload, type Member } from "../core/index.ts";
import { onChangesFor } from "./call-changes.ts";

const { RangeRequest, SortOrder, SortTarget } = etcdserverpb;

/** The limits of the front that is kept in memory. It always has room for one key. */
const frontKeysMax = 512;
const frontBytesMax = 16 * 1024;

interface Waiter {
  readonly revision: number;
  resolve(oldest: number): void;
  reject(error: unknown): void;
}

const queues = new WeakMap<Member, Map<string, CandidateQueue>>();

export function candidatePrefix(name: Buffer): Buffer {
  return Buffer.concat([name, slash]);
}

const slash = Buffer.from("/");

export function allCandidates(name: Buffer): etcdserverpb.RangeRequest {
  const prefix = candidatePrefix(name);
  return RangeRequest.create({ key: prefix, rangeEnd: prefixEnd(prefix) });
}

export function permissionForQueue(name: Buffer): RequiredPermission {
  const { key, rangeEnd } = allCandidates(name);
  return { to: "read", key: key.toString("latin1"), end: rangeEnd.toString("latin1") };
}

export function oldestCandidate(name: Buffer): etcdserverpb.RangeRequest {
  return { ...allCandidates(name), sortOrder: SortOrder.ASCEND, sortTarget: SortTarget.CREATE, limit: 1n };
}

/**
 * Waits until this member has no candidate that was created before `revision`, which it must have applied. It checks no
 * permission.
 * @returns the create revision of the oldest candidate, or the next revision if there is none
 */
export async function waitForOldest(
  member: Member,
  { name, revision, signal }: { readonly name: Buffer; readonly revision: number; readonly signal: AbortSignal },
): Promise<number> {
  signal.throwIfAborted();
  const byName = queues.getOrInsertComputed(member, () => new Map());
  const id = name.toString("latin1");
  const queue = byName.getOrInsertComputed(id, () => new CandidateQueue(member, name, () => byName.delete(id)));
  const { promise, resolve, reject } = Promise.withResolvers<number>();
  const waiter: Waiter = { revision, resolve, reject };
  const onAbort = (): void => reject(signal.reason);
  signal.addEventListener("abort", onAbort);
  try {
    queue.add(waiter);
    return await promise;
  } finally {
    signal.removeEventListener("abort", onAbort);
    queue.remove(waiter);
  }
}

/** Exists while it has waiters. */
class CandidateQueue {
  readonly #member: Member;
  readonly #name: Buffer;
  readonly #close: () => void;
  readonly #waiters = new Set<Waiter>();
  /** The oldest key is last. The keys are copies, because a view would keep a page of the store in memory. */
  #front: { readonly key: string; readonly createRevision: number }[] = [];
  #isReading = false;

  constructor(member: Member, name: Buffer, onClosed: () => void) {
    this.#member = member;
    this.#name = Buffer.from(name);
    const call = { abort: (error: unknown) => this.#fail(error) };
    const stopListening = onChangesFor({ kv: member.kv, call }, (_revision, written) => {
      const oldest = this.#front.at(-1);
      if (oldest === undefined) return;
      const isListed = written !== undefined && written.span === undefined;
      if (!isListed || written.changes.some(({ key }) => key === oldest.key)) this.#advance();
    });
    this.#close = () => {
      stopListening();
      onClosed();
    };
  }

  add(waiter: Waiter): void {
    this.#waiters.add(waiter);
    const oldest = this.#front.at(-1)?.createRevision;
    if (oldest === undefined) this.#read();
    else if (waiter.revision <= oldest) waiter.resolve(oldest);
  }

  remove(waiter: Waiter): void {
    this.#waiters.delete(waiter);
    if (this.#waiters.size === 0) this.#close();
  }

  #advance(): void {
    for (let oldest = this.#front.at(-1); oldest !== undefined; oldest = this.#front.at(-1)) {
      const state = this.#member.kv.keyState(oldest.key);
      // The end of the write in progress calls this method again.
      if (state === "changing" || state?.createRevision === oldest.createRevision) {
        this.#wake(oldest.createRevision);
        return;
      }
      this.#front.pop();
    }
    this.#read();
  }

  #wake(oldest: number): void {
    for (const waiter of this.#waiters) if (waiter.revision <= oldest) waiter.resolve(oldest);
  }

  #fail(error: unknown): void {
    for (const waiter of this.#waiters) waiter.reject(error);
  }

  #read(): void {
    if (this.#isReading || this.#waiters.size === 0) return;
    this.#isReading = true;
    this.#readFront().catch((error: unknown) => {
      this.#isReading = false;
      this.#fail(error);
    });
  }

  async #readFront(): Promise<void> {
    // This keeps the read out of the entry that is being applied, and lets the waiters that were woken leave.
    await undefined;
    const request = { ...oldestCandidate(this.#name), limit: BigInt(frontKeysMax), keysOnly: true };
    const { payloads, revision } = await this.#member.kv.rangeUnchecked(request);
    let bytes = 0;
    for (const payload of payloads) {
      const { key, createRevision } = decodePayload(payload);
      this.#front.push({ key: key.toString("latin1"), createRevision });
      bytes += key.length;
      if (bytes >= frontBytesMax) break;
    }
    this.#front.reverse();
    if (payloads.length === 0) {
      this.#wake(revision + 1);
      await undefined;
    }
    this.#isReading = false;
    this.#advance();
  }
}
