// Calls to an etcd cluster over the gRPC library, including streams.
import { etcdErrors, type MonotonicMs } from "../../platform/base/index.ts";
import { etcdserverpb, type MethodDescriptor, services } from "../../wire/protobuf/index.ts";
import {
  Caller,
  type CallOptions,
  type ClientDeps,
  ClientError,
  closedError,
  findEndpointProxy,
  resolveClientSettings,
  type UnaryCaller,
} from "../light/index.ts";
import type { ClientStream } from "./client-stream.ts";
import { GrpcConnection } from "./grpc-connection.ts";
import { LeaseRenewer } from "./lease/lease-renewer.ts";
import type { StreamClientOptions, StreamConnection, StreamMethod } from "./stream-connection.ts";
import { StreamOpener } from "./stream-opener.ts";
import type { WatchOptions } from "./watch/watch-options.ts";
import { Watcher } from "./watch/watcher.ts";

const { LeaseKeepAlive } = services["etcdserverpb.Lease"];
const { Range } = services["etcdserverpb.KV"];
const { Snapshot, Status } = services["etcdserverpb.Maintenance"];
const { Watch } = services["etcdserverpb.Watch"];
const { LeaseKeepAliveRequest, RangeRequest, SnapshotRequest } = etcdserverpb;

interface KeepAliveOptions {
  readonly signal?: AbortSignal | undefined;
  /** When the lease expires unless it is renewed, on the client's clock. @default unknown */
  readonly endsMs?: MonotonicMs | undefined;
}

/**
 * The full client. It adds streams, watches and lease renewals to the unary calls of `Caller`. Watches and renewals
 * share long-lived streams, which are reopened when a connection breaks.
 */
export class Client implements UnaryCaller {
  readonly endpoints: readonly string[];
  readonly deps: ClientDeps;
  readonly #caller: Caller<StreamConnection>;
  readonly #streams: StreamOpener;
  readonly #leases: LeaseRenewer;
  readonly #watcher: Watcher;
  /** Watches that end if there is no leader. They need a separate stream. */
  readonly #leaderWatcher: Watcher;
  /** Watches that fail over to a server with a leader. They also need a separate stream. */
  readonly #failoverWatcher: Watcher;

  /** Does not connect yet. @throws {TypeError} for an invalid endpoint @throws {TlsFileError} */
  constructor(options: StreamClientOptions) {
    const settings = resolveClientSettings(options);
    // An invalid proxy URL in the environment is reported now, not as a failure of every dial.
    for (const endpoint of settings.endpoints) findEndpointProxy(endpoint);
    this.deps = settings.deps;
    this.#caller = new Caller(settings, options.dial ?? GrpcConnection.dial);
    this.endpoints = this.#caller.endpoints;
    this.#streams = new StreamOpener(this.#caller, this.deps);
    const leaderlessMax = this.endpoints.length - 1;
    this.#watcher = this.#makeWatcher({ requiresLeader: false, leaderlessMax });
    this.#leaderWatcher = this.#makeWatcher({ requiresLeader: true, leaderlessMax });
    this.#failoverWatcher = this.#makeWatcher({ requiresLeader: true });
    this.#leases = new LeaseRenewer({
      deps: this.deps,
      openStream: (signal) => this.stream(LeaseKeepAlive, { signal }),
      abandonStream: (stream) => this.#streams.abandon(stream),
      isCuredByLogin: (error) => this.#caller.tokens.isCuredByLogin(error),
    });
  }

  /** The client's monotonic clock. */
  monotonicMs(): MonotonicMs {
    return this.deps.monotonicMs();
  }

  /** @throws {ClientError} */
  unary<Request, Response>(
    method: MethodDescriptor<Request, Response>,
    request: Request,
    options?: CallOptions,
  ): Promise<Response> {
    return this.#caller.unary(method, request, options);
  }

  authenticate(options?: CallOptions): Promise<void> {
    return this.#caller.authenticate(options);
  }

  /**
   * A bidirectional stream, which lives until it is cancelled or the server ends it. `options` apply to connecting to a
   * server.
   * @throws {ClientError}
   */
  stream<Request, Response>(
    method: StreamMethod<Request, Response>,
    options: CallOptions = {},
  ): Promise<ClientStream<Request, Response>> {
    return this.#streams.bidiStream(method, options);
  }

  /** One request and many responses. Other servers are tried until the first response. @throws {ClientError} */
  serverStream<Request, Response>(
    method: StreamMethod<Request, Response>,
    request: Request,
    options: CallOptions = {},
  ): AsyncGenerator<Response> {
    return this.#streams.serverStream(method, request, options);
  }

  /** A snapshot of one member's database: blobs in order, the last 32 bytes are SHA-256 of the rest. */
  snapshot({
    withV2Store = false,
    ...options
  }: CallOptions & Partial<etcdserverpb.SnapshotRequest> = {}): AsyncGenerator<etcdserverpb.SnapshotResponse> {
    return this.serverStream(Snapshot, SnapshotRequest.create({ withV2Store }), options);
  }

  /**
   * Watches keys, from the current or a given revision. Starts at once, shares a stream with the client's other
   * watches, and resumes after a broken connection. Ends when the signal aborts or the reader stops.
   * @throws {ClientError} when the server ends it
   */
  watch(options: WatchOptions): AsyncGenerator<etcdserverpb.WatchResponse> {
    const watcher = this.#watcherFor(options);
    const subscription = watcher.add(options);
    return iterateResponses(subscription, () => watcher.remove(subscription), options.signal);
  }

  /** Requests a progress notification for all watches on the stream that `requiresLeader` selects. */
  requestProgress({ requiresLeader = false }: { requiresLeader?: boolean } = {}): void {
    (requiresLeader ? this.#leaderWatcher : this.#watcher).requestProgress();
  }

  /** @throws {ClientError} NOT_FOUND if the lease does not exist */
  async keepAliveOnce(leaseId: bigint, options: CallOptions = {}): Promise<etcdserverpb.LeaseKeepAliveResponse> {
    const request = LeaseKeepAliveRequest.create({ id: leaseId });
    const response = await this.#streams.once(LeaseKeepAlive, request, options);
    if (response.ttl > 0n) return response;
    throw new ClientError(etcdErrors.LeaseNotFound);
  }

  /**
   * Renews a lease whenever a third of its TTL has passed. Ends when the lease is gone, the signal aborts or the
   * reader stops.
   * @throws {ClientError} if no server would renew it
   */
  keepAlive(
    leaseId: bigint,
    { endsMs, signal }: KeepAliveOptions = {},
  ): AsyncGenerator<etcdserverpb.LeaseKeepAliveResponse> {
    const reader = this.#leases.add(leaseId, endsMs);
    return iterateResponses(reader, () => this.#leases.remove(leaseId, reader), signal);
  }

  /** See `LeaseRenewer.leftMs`. */
  leaseLeftMs(leaseId: bigint): number {
    return this.#leases.leftMs(leaseId);
  }

  /** Closes all connections, which ends all calls. */
  close(): void {
    const error = closedError();
    for (const watcher of this.#watchers) watcher.close(error);
    this.#leases.close(error);
    this.#streams.close(error);
    this.#caller.close();
  }

  get #watchers(): readonly Watcher[] {
    return [this.#watcher, this.#leaderWatcher, this.#failoverWatcher];
  }

  #watcherFor({ leavesLeaderless, requiresLeader }: WatchOptions): Watcher {
    if (leavesLeaderless === true) return this.#failoverWatcher;
    return requiresLeader === true ? this.#leaderWatcher : this.#watcher;
  }

  #makeWatcher({ leaderlessMax, requiresLeader }: { leaderlessMax?: number; requiresLeader: boolean }): Watcher {
    return new Watcher({
      deps: this.deps,
      leaderlessMax,
      openStream: (signal) => this.stream(Watch, { signal, requiresLeader }),
      isCuredByLogin: (error) => this.#caller.tokens.isCuredByLogin(error),
      fetchVersion: async (call, limit) => (await this.#streams.callBeside(call, Status, limit)).version,
      fetchRevision: async (key, signal) => {
        // A watch takes an empty key for the first one, and a read does not.
        const request = RangeRequest.create({ key: key.length > 0 ? key : Buffer.of(0), countOnly: true });
        return (await this.#caller.unary(Range, request, { signal })).header?.revision ?? 0;
      },
    });
  }
}

/** Yields items until the source ends. `unsubscribe` is called when the signal aborts, and when the reader stops. */
function iterateResponses<Response>(
  source: { next(): Promise<Response | undefined> },
  unsubscribe: () => void,
  signal: AbortSignal | undefined,
): AsyncGenerator<Response> {
  if (signal?.aborted === true) unsubscribe();
  signal?.addEventListener("abort", unsubscribe);
  return read();

  async function* read(): AsyncGenerator<Response> {
    try {
      for (let response = await source.next(); response !== undefined; response = await source.next()) {
        yield response;
      }
    } finally {
      signal?.removeEventListener("abort", unsubscribe);
      unsubscribe();
    }
  }
}
