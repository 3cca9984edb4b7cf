// Batches of lease renewals as messages on the raft stream (decision 0045). `index` identifies the request, and
// `context` has the lease IDs or the TTLs as in peer/queries/renewal-batch.ts. `reject` means that it has failed.

import { etcdError, type Random } from "../../../platform/base/index.ts";
import { type Message, messageFrom, type RaftNode, type ReceivedMessage } from "../../../raft/index.ts";
import { emptyBytes } from "../../../wire/protobuf/index.ts";
import { type BatchedTtl, decodeInt64s, encodeInt64s, renewalsPerBatchMax } from "../../peer/index.ts";

/** Far above the types of upstream's raft. */
const requestType = 100 as Message["type"];
const responseType = 101 as Message["type"];

/** A request times out at this tick after it was sent, and the stream then stays unused for `pauseTicks`. */
const timeoutTicks = 4;
const pauseTicks = 100;

interface RenewalDeps {
  readonly raft: Pick<RaftNode, "id" | "term" | "readIndexFor">;
  readonly random: Random;
  /** See `MemberLeases.renewBatchForPeer`. */
  renewHere(ids: readonly bigint[], confirmedIndex: number | undefined): Promise<BatchedTtl[]>;
  send(message: Message): void;
}

interface Pending {
  readonly dueTick: number;
  resolve(ttls: BatchedTtl[] | undefined): void;
  reject(error: Error): void;
}

export class StreamedRenewals {
  readonly #deps: RenewalDeps;
  /** `RenewalForwarder` limits their number. */
  readonly #pending = new Map<number, Pending>();
  #lastId: number;
  #tick = 0;
  #pausedUntilTick = 0;

  constructor(deps: RenewalDeps) {
    this.#deps = deps;
    this.#lastId = deps.random.bytes(6).readUIntBE(0, 6);
  }

  /** @returns undefined if the batch has to use HTTP instead @throws {EtcdError} NotLeader */
  renew(leader: bigint, ids: readonly bigint[]): Promise<BatchedTtl[] | undefined> | undefined {
    if (this.#tick < this.#pausedUntilTick) return undefined;
    const { raft, send } = this.#deps;
    const index = ++this.#lastId;
    return new Promise((resolve, reject) => {
      this.#pending.set(index, { dueTick: this.#tick + timeoutTicks, resolve, reject });
      send(messageFrom({ type: requestType, to: leader, index, context: encodeInt64s(ids) }, raft.id, raft.term));
    });
  }

  /** @returns false for a message that is meant for raft */
  receive(message: ReceivedMessage): boolean {
    const { type, context = emptyBytes } = message;
    if (type !== requestType && type !== responseType) return false;
    if (context.length % 8 !== 0 || context.length > 8 * renewalsPerBatchMax) return true;
    if (type === requestType) void this.#serve(message, decodeInt64s(context));
    else this.#settle(message, decodeInt64s(context));
    return true;
  }

  tick(): void {
    this.#tick++;
    const oldest = this.#pending.values().next().value;
    if (oldest === undefined || oldest.dueTick > this.#tick) return;
    this.#pausedUntilTick = this.#tick + pauseTicks;
    this.abandon();
  }

  /** Stops waiting for the responses. */
  abandon(): void {
    for (const { resolve } of this.#pending.values()) resolve(undefined);
    this.#pending.clear();
  }

  stop(): void {
    this.#pausedUntilTick = Number.POSITIVE_INFINITY;
    this.abandon();
  }

  async #serve({ from: to, index }: ReceivedMessage, ids: readonly bigint[]): Promise<void> {
    const { raft, renewHere, send } = this.#deps;
    // The response must carry the term of the renewal, even if this member has learned of a later one since.
    const { term } = raft;
    const ttls = await renewHere(ids, raft.readIndexFor(to)).catch(() => undefined);
    const context = ttls && encodeInt64s(ttls.map((ttl) => ttl ?? -1n));
    send(messageFrom({ type: responseType, to, index, context, reject: ttls === undefined }, raft.id, term));
  }

  #settle({ index, term, reject }: ReceivedMessage, ttls: readonly bigint[]): void {
    const pending = this.#pending.get(index);
    this.#pending.delete(index);
    // This comparison is the follower's part of the quorum.
    if (reject || term < this.#deps.raft.term) pending?.reject(etcdError("NotLeader"));
    else pending?.resolve(ttls.map((ttl) => (ttl < 0n ? undefined : ttl)));
  }
}
