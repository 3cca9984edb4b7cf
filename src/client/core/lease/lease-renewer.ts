// Keeps leases alive on one stream: each is renewed when a third of its TTL has passed. If there is no response for
// another third, the stream is reopened over another connection, as connections may be lost silently. A lease whose TTL
// passes without a response is considered lost.
import type { Timer } from "../../../platform/base/index.ts";
import { etcdserverpb } from "../../../wire/protobuf/index.ts";
import { type ClientDeps, type ClientError, StreamLoop } from "../../policy/index.ts";
import type { ClientStream } from "../client-stream.ts";
import { streamLimits } from "../limits.ts";
import { type Renewal, RenewalReader } from "./renewal.ts";

const { LeaseKeepAliveRequest } = etcdserverpb;
type Response = etcdserverpb.LeaseKeepAliveResponse;
type RenewalStream = ClientStream<etcdserverpb.LeaseKeepAliveRequest, Response>;

/** How the renewer reaches a server. */
interface LeaseServers {
  readonly deps: ClientDeps;
  /** Waits until a server is reached. @throws {ClientError} */
  openStream(signal: AbortSignal): Promise<RenewalStream>;
  /** Ends the stream, whose connection seems to be lost: the next one is opened over another. */
  abandonStream(stream: RenewalStream): void;
  isCuredByLogin(error: ClientError): boolean;
}

export class LeaseRenewer {
  readonly #servers: LeaseServers;
  readonly #renewals = new Map<bigint, Renewal>();
  /** Runs as long as there are leases to keep alive. */
  readonly #loop: StreamLoop<RenewalStream>;
  #stream: RenewalStream | undefined;
  #timer: Timer | undefined;
  #timerDueMs = Number.POSITIVE_INFINITY;

  constructor(servers: LeaseServers) {
    this.#servers = servers;
    this.#loop = new StreamLoop({
      deps: servers.deps,
      openStream: (signal) => servers.openStream(signal),
      serve: (stream) => this.#serve(stream),
      isCuredByLogin: (error) => servers.isCuredByLogin(error),
      onFailure: (error) => this.close(error),
    });
  }

  /** `endsMs`: when the lease expires unless it is renewed, on the client's clock; undefined if that is not known. */
  add(leaseId: bigint, endsMs?: number): RenewalReader {
    const reader = new RenewalReader();
    const nowMs = this.#servers.deps.monotonicMs();
    const deadlineMs = endsMs ?? nowMs + streamLimits.firstKeepAliveMs;
    const renewal = this.#renewals.get(leaseId) ?? {
      leaseId,
      readers: new Set(),
      dueMs: nowMs,
      sentMs: undefined,
      ttlMs: deadlineMs - nowMs,
      deadlineMs,
    };
    renewal.readers.add(reader);
    this.#renewals.set(leaseId, renewal);
    if (!this.#loop.isRunning) this.#loop.begin();
    this.#renewDue();
    return reader;
  }

  remove(leaseId: bigint, reader: RenewalReader): void {
    reader.end(undefined);
    const renewal = this.#renewals.get(leaseId);
    renewal?.readers.delete(reader);
    if (renewal?.readers.size === 0) this.#drop(renewal, undefined);
  }

  /** The time until the lease counts as lost unless it is renewed; 0 if it is lost, or not kept alive. */
  leftMs(leaseId: bigint): number {
    const deadlineMs = this.#renewals.get(leaseId)?.deadlineMs ?? Number.NEGATIVE_INFINITY;
    return Math.max(0, deadlineMs - this.#servers.deps.monotonicMs());
  }

  close(error: Error): void {
    for (const renewal of [...this.#renewals.values()]) this.#drop(renewal, error);
  }

  async #serve(stream: RenewalStream): Promise<void> {
    this.#stream = stream;
    try {
      const nowMs = this.#servers.deps.monotonicMs();
      // Requests without a response on the last stream are sent again.
      for (const renewal of this.#renewals.values()) {
        renewal.dueMs = nowMs;
        renewal.sentMs = undefined;
      }
      this.#renewDue();
      for await (const response of stream.responses()) this.#onResponse(response);
    } finally {
      stream.cancel();
      if (this.#stream === stream) this.#stream = undefined;
    }
  }

  #onResponse(response: Response): void {
    this.#loop.accepted();
    const renewal = this.#renewals.get(response.id);
    if (renewal === undefined) return;
    const ttlMs = Number(response.ttl) * 1_000;
    if (ttlMs <= 0) {
      this.#drop(renewal, undefined);
      return;
    }
    const renewedMs = renewal.sentMs ?? this.#servers.deps.monotonicMs();
    renewal.sentMs = undefined;
    renewal.ttlMs = ttlMs;
    renewal.dueMs = renewedMs + ttlMs / 3;
    renewal.deadlineMs = renewedMs + ttlMs;
    for (const reader of renewal.readers) reader.push(response);
    // Scheduling visits every lease, and a timer that fires too early does no harm.
    if (renewal.dueMs < this.#timerDueMs) this.#schedule();
  }

  /** Sends due renewals, drops expired leases, and abandons a stream that does not respond. */
  #renewDue(): void {
    const nowMs = this.#servers.deps.monotonicMs();
    for (const renewal of [...this.#renewals.values()]) {
      if (renewal.deadlineMs <= nowMs) this.#drop(renewal, undefined);
      else if (responseDeadlineMs(renewal) <= nowMs && this.#stream !== undefined) {
        const stream = this.#stream;
        this.#stream = undefined;
        this.#servers.abandonStream(stream);
      } else if (renewal.dueMs <= nowMs && this.#stream !== undefined) {
        // The response sets the time of the next renewal; until then it is not sent again on this stream.
        renewal.dueMs = Number.POSITIVE_INFINITY;
        renewal.sentMs = nowMs;
        this.#stream.send(LeaseKeepAliveRequest.create({ id: renewal.leaseId }));
      }
    }
    this.#schedule();
  }

  #schedule(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
    let nextMs = Number.POSITIVE_INFINITY;
    for (const renewal of this.#renewals.values()) {
      nextMs = Math.min(nextMs, renewal.deadlineMs);
      if (this.#stream !== undefined) nextMs = Math.min(nextMs, renewal.dueMs, responseDeadlineMs(renewal));
    }
    this.#timerDueMs = nextMs;
    if (nextMs === Number.POSITIVE_INFINITY) return;
    const { deps } = this.#servers;
    const delayMs = Math.max(0, nextMs - deps.monotonicMs());
    this.#timer = deps.after(delayMs, () => this.#renewDue());
  }

  #drop(renewal: Renewal, error: Error | undefined): void {
    this.#renewals.delete(renewal.leaseId);
    for (const reader of renewal.readers) reader.end(error);
    if (this.#renewals.size > 0) return;
    this.#timer?.cancel();
    this.#timer = undefined;
    this.#loop.stop();
    this.#stream?.cancel();
    this.#stream = undefined;
  }
}

/** When the stream counts as lost if the response has not come. */
function responseDeadlineMs({ sentMs, ttlMs }: Renewal): number {
  if (sentMs === undefined) return Number.POSITIVE_INFINITY;
  return sentMs + Math.max(ttlMs / 3, streamLimits.keepAliveResponseMsMin);
}
