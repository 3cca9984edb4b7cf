// A well-behaved client on one connection: it writes, reads and watches one key, and holds leases.
import { setTimeout as sleep } from "node:timers/promises";
import { etcdserverpb, type MethodDescriptor, services } from "../../src/wire/protobuf/index.ts";
import { eventually } from "../support/cluster/eventually.ts";
import { type CallError, EtcdClient } from "../support/etcd-client.ts";
import type { PartialHistory, RecordedClient } from "../support/history/partial-history.ts";

const { LeaseGrantRequest, LeaseKeepAliveRequest, LeaseTimeToLiveRequest } = etcdserverpb;
const { WatchCreateRequest, WatchRequest } = etcdserverpb;
const { LeaseGrant, LeaseKeepAlive, LeaseTimeToLive } = services["etcdserverpb.Lease"];
const { Watch } = services["etcdserverpb.Watch"];

const ttlSeconds = 5;
/** They are renewed together on one stream, as by a host that has registered several services. */
const leaseCount = 20;
/** As in upstream's client: the interval of renewals, and the pause before a stream is opened again. */
const renewalMs = (ttlSeconds * 1_000) / 3;
const reopenMs = 500;
const writePauseMs = 50;
const writesPerRead = 5;

/** UNAVAILABLE, DEADLINE_EXCEEDED, or a request to slow down. */
function isRetryable({ code, details }: CallError): boolean {
  // Upstream's client repeats a request that has overlapped a change of users or roles.
  if (details === "etcdserver: revision of auth store is old") return true;
  return code === 14 || code === 4 || details === "etcdserver: too many requests";
}

interface LightClientOptions {
  /** Shared by all light clients, so that each must see what the others have seen. */
  readonly history: PartialHistory;
  fail(text: string): void;
}

export class LightClient {
  readonly name: string;
  /** From the first attempt of each write until one has succeeded. */
  readonly latenciesMs: number[] = [];
  /** From each renewal until its response. */
  readonly renewalsMs: number[] = [];
  /** Retryable errors and other events that are no failure, by their text. */
  readonly errors = new Map<string, number>();
  /** The watch has received everything up to here. */
  watchedRevision = 0;
  readonly #client: EtcdClient;
  readonly #key: string;
  readonly #history: PartialHistory;
  #recordEvent: ReturnType<PartialHistory["addWatcher"]>;
  readonly #fail: (text: string) => void;
  #metadata: Readonly<Record<string, string>> = {};
  #streams = new AbortController();
  #writer: Promise<void> | undefined;
  readonly #leases = new Set<bigint>();
  /** When the last renewals were sent. If a lease is lost, they show whether this client was late itself. */
  #renewedAtMs: number[] = [];
  #writtenRevision = 0;
  /** Of the key in the last event; undefined if unknown. */
  #version: number | undefined;

  constructor(server: { readonly name: string; readonly endpoint: string }, { history, fail }: LightClientOptions) {
    this.name = server.name;
    this.#client = new EtcdClient(server.endpoint);
    this.#key = history.newKey();
    this.#history = history;
    this.#recordEvent = history.addWatcher(this.name, this.#key);
    this.#fail = (text) => fail(`the light client of ${server.name} ${text}`);
  }

  /** Starts, or continues after `pause` with the same leases and at the same revision. */
  async resume(metadata: Readonly<Record<string, string>>): Promise<void> {
    this.#metadata = metadata;
    this.#streams = new AbortController();
    // No renewal is sent during a pause. If that took too long, the leases may rightly expire.
    const silentMs = performance.now() - (this.#renewedAtMs.at(-1) ?? Number.POSITIVE_INFINITY);
    if (silentMs > 2 * renewalMs) {
      this.#leases.clear();
      this.#count(`took new leases, as the test had paused its renewals for ${Math.round(silentMs)} ms`);
    }
    await this.#holdLeases();
    this.#watch();
    this.#renew();
    this.#writer = this.#write(this.#streams.signal);
  }

  async pause(): Promise<void> {
    this.#streams.abort();
    await this.#writer;
  }

  /** Checks that the leases exist, and that the watch receives the last acknowledged write. */
  async check(): Promise<void> {
    const revision = this.#writtenRevision;
    await eventually("the watch catches up", async () => this.watchedRevision >= revision).catch(() => {
      this.#fail(`did not get the event of revision ${revision}`);
    });
    for (const id of this.#leases) {
      if ((await this.#sendRequest(LeaseTimeToLive, LeaseTimeToLiveRequest.create({ id }))).ttl < 0)
        this.#loseLease(id);
    }
    await this.#holdLeases();
  }

  close(): void {
    this.#streams.abort();
    this.#client.close();
  }

  #sendRequest<Request, Response>(method: MethodDescriptor<Request, Response>, request: Request): Promise<Response> {
    return eventually(method.name, () => this.#client.request(method, request, { metadata: this.#metadata }));
  }

  async #holdLeases(): Promise<void> {
    const request = LeaseGrantRequest.create({ ttl: BigInt(ttlSeconds) });
    const grants = Array.from({ length: leaseCount - this.#leases.size }, () => this.#sendRequest(LeaseGrant, request));
    for (const { id } of await Promise.all(grants)) this.#leases.add(id);
  }

  #loseLease(id: bigint): void {
    if (!this.#leases.delete(id)) return;
    const intervalsMs = this.#renewedAtMs.slice(1).map((atMs, n) => Math.round(atMs - this.#renewedAtMs[n]!));
    this.#fail(`lost a lease; it had sent renewals at intervals of ${intervalsMs.join(", ")} ms`);
  }

  #noteError(action: string, error: CallError): void {
    const text = `${action}: code ${error.code}: ${error.details.replace(/(\. Last error| after \d).*/s, "")}`;
    if (isRetryable(error)) this.#count(text);
    else this.#fail(`got an error that is not retryable: ${text}`);
  }

  #count(text: string): void {
    this.errors.set(text, (this.errors.get(text) ?? 0) + 1);
  }

  async #write(signal: AbortSignal): Promise<void> {
    const client: RecordedClient = {
      name: this.name,
      call: async (method, request) => {
        const outcome = await this.#client.call(method, request, { metadata: this.#metadata, withinMs: 10_000 });
        if (outcome.kind === "answered") return outcome.response;
        if (!signal.aborted) this.#noteError(method.name, outcome.error);
        throw new Error(outcome.error.details);
      },
    };
    for (let startMs: number | undefined; !signal.aborted; await sleep(writePauseMs)) {
      startMs ??= performance.now();
      try {
        this.#writtenRevision = await this.#history.put(client, this.#key, { valueBytes: 100 });
        this.latenciesMs.push(performance.now() - startMs);
        startMs = undefined;
        if (this.latenciesMs.length % writesPerRead === 0) await this.#history.read(client, this.#key);
      } catch {
        // The call has noted its error.
      }
    }
  }

  /** Opens a stream, and calls `reopen` after it has ended, unless the client is paused. */
  #open<Request, Response>(method: MethodDescriptor<Request, Response>, reopen: () => void) {
    const { signal } = this.#streams;
    const stream = this.#client.stream(method, { metadata: this.#metadata });
    const cancel = (): void => stream.cancel();
    signal.addEventListener("abort", cancel);
    stream.on("error", (error) => signal.aborted || this.#noteError(method.name, error as unknown as CallError));
    stream.on("status", () => {
      signal.removeEventListener("abort", cancel);
      setTimeout(() => signal.aborted || reopen(), reopenMs);
    });
    return stream;
  }

  #renew(): void {
    const stream = this.#open(LeaseKeepAlive, () => this.#renew());
    const pendingSinceMs: number[] = [];
    const send = (): void => {
      this.#renewedAtMs = [...this.#renewedAtMs.slice(-8), performance.now()];
      for (const id of this.#leases) {
        pendingSinceMs.push(performance.now());
        stream.write(LeaseKeepAliveRequest.create({ id }));
      }
    };
    const timer = setInterval(send, renewalMs);
    stream.on("status", () => clearInterval(timer));
    stream.on("data", ({ id, ttl }: etcdserverpb.LeaseKeepAliveResponse) => {
      this.renewalsMs.push(performance.now() - pendingSinceMs.shift()!);
      if (ttl <= 0) this.#loseLease(id);
    });
    send();
  }

  #watch(): void {
    const { signal } = this.#streams;
    const stream = this.#open(Watch, () => this.#watch());
    const create = (): void => {
      const startRevision = BigInt(this.watchedRevision === 0 ? 0 : this.watchedRevision + 1);
      const createRequest = WatchCreateRequest.create({ key: Buffer.from(this.#key), startRevision });
      stream.write(WatchRequest.create({ createRequest }));
    };
    stream.on("data", ({ canceled, cancelReason, compactRevision, events }: etcdserverpb.WatchResponse) => {
      if (signal.aborted) return;
      for (const { kv } of events) {
        const [expected, version] = [this.#version, Number(kv!.version)];
        if (expected !== undefined && version !== expected + 1) this.#fail(`got version ${version} after ${expected}`);
        this.#version = version;
        this.#recordEvent(kv!);
        this.watchedRevision = Number(kv!.modRevision);
      }
      if (!canceled) return;
      this.#fail(`had its watch canceled: ${cancelReason || `compacted at ${compactRevision}`}`);
      [this.watchedRevision, this.#version] = [0, undefined];
      this.#recordEvent = this.#history.addWatcher(this.name, this.#key);
      setTimeout(() => signal.aborted || stream.writableEnded || create(), reopenMs);
    });
    create();
  }
}
