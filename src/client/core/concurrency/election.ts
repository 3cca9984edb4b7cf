// An election by the recipe of etcd's Go client (client/v3/concurrency/election.go): each candidate has a key under
// "<name>/", whose value is its proclamation; the oldest key wins.
import { etcdserverpb, mvccpb, services } from "../../../wire/protobuf/index.ts";
import { type CallOptions, ClientError, prefixRange } from "../../light/index.ts";
import { streamLimits } from "../limits.ts";
import {
  type CancelOptions,
  claim,
  createQueueSlot,
  deletion,
  type Holder,
  ifOwner,
  oldestUnder,
  type QueueSlot,
  replacement,
} from "./ownership.ts";
import { waitForTurn, watchUntilGap } from "./wait-for-turn.ts";

const { Range } = services["etcdserverpb.KV"];
const { RangeResponse } = etcdserverpb;
const { EventType } = mvccpb;

/** Thrown if an operation requires this session to be the leader and it is not, or if the election has no leader. */
export class ElectionError extends Error {
  override readonly name = "ElectionError";

  constructor(what: "not leader" | "no leader") {
    super(`election: ${what}`);
  }
}

type Candidacy = { readonly kind: "none" } | { readonly kind: "candidate"; readonly revision: number };

export class Election {
  readonly #slot: QueueSlot;
  #candidacy: Candidacy = { kind: "none" };
  #header: etcdserverpb.ResponseHeader | undefined;

  /** Only candidates need a lease. */
  constructor(session: Holder, name: string) {
    this.#slot = createQueueSlot(session, name);
  }

  /** The candidate's key; empty if it is not a candidate. */
  get key(): string {
    return this.#candidacy.kind === "none" ? "" : this.#slot.key.toString();
  }

  /** Create revision of the candidate's key; 0 if it is not a candidate. */
  get revision(): number {
    return this.#candidacy.kind === "none" ? 0 : this.#candidacy.revision;
  }

  /** Header of the last response that changed something. */
  get header(): etcdserverpb.ResponseHeader | undefined {
    return this.#header;
  }

  /**
   * Campaigns and waits until elected. Cancelling the wait withdraws the candidacy.
   * @throws {ClientError} @throws {SessionExpired}
   */
  async campaign(value: Buffer, time: CancelOptions = {}): Promise<void> {
    const claimed = await claim(this.#slot, value, time);
    this.#candidacy = { kind: "candidate", revision: claimed.revision };
    try {
      if (claimed.value !== undefined && !claimed.value.equals(value)) await this.proclaim(value, time);
      await waitForTurn({ ...this.#slot, revision: claimed.revision }, time);
    } catch (error) {
      // If no server can be reached, the key is deleted when the lease expires.
      await this.resign({ timeoutMs: streamLimits.leaveQueueMs }).catch(() => {});
      throw error;
    }
    this.#header = claimed.header;
  }

  /** Changes the proclamation. @throws {ElectionError} if it is not a candidate any more @throws {ClientError} */
  async proclaim(value: Buffer, time: CancelOptions = {}): Promise<void> {
    if (this.#candidacy.kind === "none") throw new ElectionError("not leader");
    const { revision } = this.#candidacy;
    const { session, key } = this.#slot;
    const operation = replacement(key, value, session.leaseId);
    const { succeeded, header } = await ifOwner({ ...this.#slot, revision }, operation, time);
    if (!succeeded) {
      this.#candidacy = { kind: "none" };
      throw new ElectionError("not leader");
    }
    this.#header = header;
  }

  /** Resigns; does nothing if it is not a candidate. @throws {ClientError} */
  async resign(time: CallOptions = {}): Promise<void> {
    if (this.#candidacy.kind === "none") return;
    const { revision } = this.#candidacy;
    this.#candidacy = { kind: "none" };
    const operation = deletion(this.#slot.key);
    this.#header = (await ifOwner({ ...this.#slot, revision }, operation, time)).header;
  }

  /** The leader's key and proclamation. @throws {ElectionError} if there is no leader @throws {ClientError} */
  async leader(time: CancelOptions = {}): Promise<etcdserverpb.RangeResponse> {
    const { session, prefix } = this.#slot;
    const response = await session.client.unary(Range, oldestUnder(prefix), time);
    if (response.kvs.length === 0) throw new ElectionError("no leader");
    return response;
  }

  /**
   * Yields the current leader, and then every change of leader or proclamation, until the signal aborts. After a
   * compaction or a restore it continues with the current leader, unless that was the last one yielded.
   * @throws {ClientError}
   */
  async *observe({ signal }: CancelOptions = {}): AsyncGenerator<etcdserverpb.RangeResponse> {
    let last: mvccpb.KeyValue | undefined;
    try {
      for (;;) {
        for await (const response of this.#followLeader(signal)) {
          const kv = response.kvs[0]!;
          if (last?.modRevision !== kv.modRevision || !last.key.equals(kv.key)) yield response;
          last = kv;
        }
      }
    } catch (error) {
      if (error instanceof ClientError && signal?.aborted === true) return;
      throw error;
    }
  }

  /** Yields the proclamations of the current leader, or else of the next one, until its key is deleted. */
  async *#followLeader(signal: AbortSignal | undefined): AsyncGenerator<etcdserverpb.RangeResponse> {
    const { prefix, session } = this.#slot;
    const response = await session.client.unary(Range, oldestUnder(prefix), { signal, outlastsOutages: true });
    let key = response.kvs[0]?.key;
    if (key !== undefined) yield response;
    const range = key === undefined ? prefixRange(prefix) : { key };
    const startRevision = (response.header?.revision ?? 0) + 1;
    for await (const { events, header } of watchUntilGap(session.client, { ...range, startRevision, signal })) {
      for (const { type, kv } of events) {
        key ??= kv!.key;
        if (!kv!.key.equals(key)) continue;
        if (type === EventType.DELETE) return;
        yield RangeResponse.create({ header, kvs: [kv!] });
      }
    }
  }
}
