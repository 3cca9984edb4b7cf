import type { Clock, MonotonicMs, Random } from "../../../src/platform/base/index.ts";
import type { Message, ReceivedMessage } from "../../../src/raft/index.ts";
import { MessageType } from "../../../src/raft/index.ts";
import { decodeMessage, encodeMessage } from "../../../src/server/peer/codec/message.ts";
import type {
  PeerHandler,
  PeerQueries,
  PeerTransport,
  SnapshotBody,
  StoreKind,
} from "../../../src/server/peer/index.ts";
import { snapshotResponseTimeoutMs, snapshotSilenceMaxMs } from "../../../src/server/peer/limits.ts";
import { chance } from "./dice.ts";
import type { Incarnation } from "./incarnation.ts";
import type { Endpoint, Network } from "./network.ts";
import type { Trace } from "./trace.ts";

interface TransportDeps {
  readonly id: bigint;
  readonly handler: PeerHandler;
  readonly incarnation: Incarnation;
  readonly clock: Clock;
  readonly random: Random;
  readonly network: Network;
  readonly trace: Trace;
  /** Per mille of chunks that abort a snapshot. */
  readonly snapshotCutPerMille: () => number;
  /** Whether the snapshot that begins now stalls. */
  readonly snapshotStalls: () => boolean;
  count(fault: string): void;
}

/** Timeout of a request without a response. */
const queryTimeoutMs = 2_000;

/** One process's connection to the other members: replaces rafthttp. */
export class SimulatedTransport implements PeerTransport {
  readonly #deps: TransportDeps;
  readonly #known = new Set<bigint>();
  readonly #strangers = new Set<bigint>();
  #isStopped = false;
  readonly queries: PeerQueries = {
    version: (id) =>
      this.#send(id, async (other) => ({ server: "3.7.4", cluster: other.clusterVersion(), isFlexible: true })),
    renewLease: (id, leaseId, signal) =>
      unlessAborted(
        this.#send(id, (other) => other.renewLease(leaseId)),
        signal,
      ),
    renewLeases: (id, leaseIds, signal) =>
      unlessAborted(
        this.#send(id, async (other) => other.renewLeases?.(leaseIds)),
        signal,
      ),
    leaseTimeToLive: (id, lease, signal) =>
      unlessAborted(
        this.#send(id, (other) => other.leaseTimeToLive(lease)),
        signal,
      ),
    // Without a token, the caller has used a certificate, and so have the members.
    promote: async (id, learnerId, token) => {
      await this.#send(id, (other) => other.promote(learnerId, { isMember: token === undefined, token }));
    },
    hashKv: (id, revision) => this.#send(id, (other) => other.hashKv(revision)),
  };

  constructor(deps: TransportDeps) {
    this.#deps = deps;
  }

  send(messages: readonly Message[]): void {
    const { network, handler, incarnation } = this.#deps;
    if (this.#isOver) return;
    for (const message of messages) {
      const { to } = message;
      if (!this.#known.has(to) && !this.#strangers.has(to)) continue;
      network.send(message, () =>
        incarnation.after(1, () => {
          handler.unreachable(to);
          if (message.type === MessageType.prop) handler.interrupted(to);
        }),
      );
    }
  }

  sendSnapshot(message: Message, body: SnapshotBody): void {
    const { handler, incarnation } = this.#deps;
    void this.#transfer(message, body).then(
      (ok) => incarnation.after(0, () => handler.snapshotSent(message.to, ok)),
      (error: unknown) => {
        this.#deps.trace.add(`snapshot to ${message.to.toString(16)} failed: ${String(error)}`);
        incarnation.after(0, () => handler.snapshotSent(message.to, false));
      },
    );
  }

  /** A member that is not in this one's log yet, as the leader may be for a member that is behind. */
  meet(id: bigint): void {
    this.#strangers.add(id);
  }

  setMember(id: bigint, _peerUrls: readonly string[]): void {
    if (id !== this.#deps.id) this.#known.add(id);
  }

  removeMember(id: bigint): void {
    this.#known.delete(id);
    this.#strangers.delete(id);
  }

  findStoreKind(id: bigint): StoreKind {
    return this.#deps.network.endpoint(id)?.takesFiles ? "same-format" : "upstream";
  }

  activeSinceMs(id: bigint): MonotonicMs | undefined {
    const { network, clock } = this.#deps;
    const sinceMs = network.openSinceMs(this.#deps.id, id);
    return sinceMs === undefined || !this.#known.has(id) ? undefined : Math.min(clock.monotonicMs(), sinceMs);
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
  }

  get #isOver(): boolean {
    return this.#isStopped || this.#deps.incarnation.isOver;
  }

  async #transfer(message: Message, body: SnapshotBody): Promise<boolean> {
    const { network, incarnation, trace, snapshotStalls, count } = this.#deps;
    try {
      const endpoint = this.#isOver ? undefined : network.endpoint(message.to);
      const delayMs = network.delayMs(message.from, message.to);
      if (endpoint === undefined || delayMs === undefined) return false;
      trace.add(`snapshot to ${message.to.toString(16)} of ${body.sizeBytes ?? "so many"} bytes`);
      count(`snapshot sent as ${body.format}`);
      await incarnation.sleep(delayMs);
      const bytes = encodeMessage(message);
      const received = decodeMessage(bytes, 0, bytes.length);
      if (snapshotStalls()) {
        await this.#stall(received, { body, endpoint });
        return false;
      }
      await this.#onThe(
        endpoint,
        endpoint.handler.receiveSnapshot(received, {
          format: body.format,
          chunks: this.#pieces(message, { body, endpoint }),
        }),
      );
      endpoint.takesSnapshot();
      return network.delayMs(message.to, message.from) !== undefined;
    } finally {
      body.close();
    }
  }

  /**
   * A proxy accepts the whole upload, passes on at most its beginning, and never closes either connection, not even
   * when the faults end. Each side learns of it only from its own timeout.
   */
  async #stall(
    message: ReceivedMessage,
    { body, endpoint }: { readonly body: SnapshotBody; readonly endpoint: Endpoint },
  ): Promise<void> {
    const { incarnation, random, count } = this.#deps;
    count("snapshot stalled");
    if (chance(random, 500)) {
      const next = async (): Promise<never> => {
        await endpoint.incarnation.sleep(snapshotSilenceMaxMs);
        throw new Error("the sender was silent");
      };
      const chunks = { [Symbol.asyncIterator]: () => ({ next }) };
      endpoint.handler.receiveSnapshot(message, { format: body.format, chunks }).catch(() => {});
    }
    let bytes = 0;
    for await (const chunk of body.chunks()) bytes += chunk.length;
    await incarnation.sleep(snapshotResponseTimeoutMs(bytes));
  }

  /** The body as received: slowly, and perhaps incomplete. */
  async *#pieces(
    message: Message,
    { body, endpoint }: { readonly body: SnapshotBody; readonly endpoint: Endpoint },
  ): AsyncGenerator<Buffer> {
    const { network, incarnation, random, snapshotCutPerMille, count } = this.#deps;
    for await (const piece of this.#whileAlive(body.chunks(), endpoint)) {
      const delayMs = network.delayMs(message.from, message.to);
      const isCut = delayMs === undefined || incarnation.isOver || chance(random, snapshotCutPerMille());
      if (isCut) {
        count("snapshot cut");
        throw new Error("the connection broke");
      }
      await endpoint.incarnation.sleep(delayMs);
      yield Buffer.from(piece);
    }
  }

  /** As seen by a receiver: some time after this process dies the connection breaks, even between two chunks. */
  async *#whileAlive(pieces: AsyncIterable<Buffer>, { incarnation: receiver }: Endpoint): AsyncGenerator<Buffer> {
    const { incarnation } = this.#deps;
    const sides = { worker: incarnation, waiter: receiver };
    const iterator = pieces[Symbol.asyncIterator]();
    try {
      for (;;) {
        const next = await unlessDead(iterator.next(), sides);
        if (next.done === true) return;
        yield next.value;
      }
    } finally {
      // Operations of a dead process never complete, and the sender may also die while it closes its files.
      if (!incarnation.isOver) await unlessDead(Promise.resolve(iterator.return?.()), sides);
    }
  }

  /** Sends a request to the other process, which may die before it responds. */
  async #send<Response>(id: bigint, question: (other: PeerHandler) => Promise<Response>): Promise<Response> {
    const { network, incarnation, id: own } = this.#deps;
    const unreachable = () => new Error(`member ${id.toString(16)} cannot be reached`);
    const thereMs = network.delayMs(own, id);
    const endpoint = network.endpoint(id);
    if (thereMs === undefined || endpoint === undefined) {
      await incarnation.sleep(queryTimeoutMs);
      throw unreachable();
    }
    await incarnation.sleep(thereMs);
    const response = await this.#onThe(endpoint, question(endpoint.handler));
    const backMs = network.delayMs(id, own);
    if (backMs === undefined) {
      await incarnation.sleep(queryTimeoutMs);
      throw unreachable();
    }
    await incarnation.sleep(backMs);
    return response;
  }

  #onThe<Response>({ incarnation: other }: Endpoint, work: Promise<Response>): Promise<Response> {
    return unlessDead(work, { worker: other, waiter: this.#deps.incarnation });
  }
}

/** A cancelled request may still reach the other member. */
function unlessAborted<Response>(work: Promise<Response>, signal: AbortSignal | undefined): Promise<Response> {
  return new Promise((resolve, reject) => {
    const abort = () => reject(new Error("the request was cancelled"));
    if (signal?.aborted) abort();
    signal?.addEventListener("abort", abort);
    work.then(resolve, reject).finally(() => signal?.removeEventListener("abort", abort));
  });
}

/** The result of a request to another process, or an error some time after it has died. */
export function unlessDead<Response>(
  work: Promise<Response>,
  { worker, waiter }: { readonly worker: Incarnation; readonly waiter: Incarnation },
): Promise<Response> {
  return new Promise((resolve, reject) => {
    work.then(resolve, reject);
    const poll = (): void => {
      if (worker.isOver) reject(new Error("the connection broke"));
      else timer = waiter.after(queryTimeoutMs / 4, poll);
    };
    let timer = waiter.after(queryTimeoutMs / 4, poll);
    const stop = (): void => timer.cancel();
    work.then(stop, stop);
  });
}
