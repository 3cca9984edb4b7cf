import type { IncomingMessage, ServerResponse } from "node:http";
import type { Socket } from "node:net";
import {
  type Clock,
  formatHexId,
  type LogFields,
  type Logger,
  type MonotonicMs,
  proxyContactsPath,
  tlsReportPath,
} from "../../platform/base/index.ts";
import { type Message, MessageType, noMember, type ReceivedMessage } from "../../raft/index.ts";
import { logInternalErrors, type OnInternalError } from "../../wire/http2/index.ts";
import { EntryFrames } from "./codec/msgapp.ts";
import { identifyCaller } from "./http/caller.ts";
import { type PeerDialer, type PeerRoutes, peerDialer, UrlPicker } from "./http/client.ts";
import type { PeerIdentity } from "./http/identity.ts";
import {
  HttpServer,
  notFound,
  PeerLogLimiter,
  RequestError,
  type RequestListener,
  respondError,
} from "./http/server.ts";
import { remotesMax, type StreamTimeouts, silenceMaxMs } from "./limits.ts";
import { CloneFilter } from "./messages/clone-filter.ts";
import { isAddressed, type PeerDirectory, serveMessage, serveProbe, serveStream } from "./messages/endpoints.ts";
import { type LinkDeps, PeerLink, Pipeline } from "./messages/peer-link.ts";
import type { StreamKind } from "./messages/stream-reader.ts";
import type { StoreKind } from "./port.ts";
import {
  noPeerMetrics,
  type PeerCaller,
  type PeerCandidate,
  type PeerHandler,
  type PeerMetrics,
  type PeerQueries,
  type PeerTransport,
  type ProbeListener,
  type SnapshotBody,
} from "./port.ts";
import { dataReportPath, serveDataReport } from "./queries/data-report.ts";
import {
  pathOf,
  serveDowngradeEnabled,
  serveHash,
  serveLeaseRenewal,
  serveLeaseTimeToLive,
  serveMembers,
  servePromotion,
  serveProxies,
  serveRenewalBatch,
  serveState,
  serveTlsReport,
  serveVersion,
} from "./queries/endpoints.ts";
import { createQueries, Prober, statePath } from "./queries/queries.ts";
import { renewalBatchPath } from "./queries/renewal-batch.ts";
import { serveSharedCa, sharedCaPath } from "./queries/shared-ca.ts";
import { SnapshotEndpoint, type SnapshotEndpointOptions } from "./snapshots/endpoint.ts";
import { type StoreEndpointOptions, serveStore, storePath } from "./snapshots/store-endpoint.ts";
import { SnapshotUploader } from "./snapshots/uploader.ts";

interface TransportDeps {
  readonly clock: Clock;
  readonly logger: Logger;
  /** @default nothing is counted */
  readonly metrics?: PeerMetrics;
  readonly probes?: ProbeListener | undefined;
  /** Receives unexpected exceptions of endpoints. @default logs the error */
  readonly onInternalError?: OnInternalError;
  /** @default `silenceMaxMs` */
  readonly timeouts?: StreamTimeouts | undefined;
  /** @default a `peerDialer` that the transport creates and closes itself */
  readonly dial?: PeerDialer;
  /** TLS and the HTTP proxy of the default dialer. */
  readonly routes?: PeerRoutes;
  /** Overrides a member's recorded peer URLs, for a machine that has moved since the cluster recorded them. */
  readonly movedUrls?: ((id: bigint, recorded: readonly string[]) => readonly string[]) | undefined;
  /** See `CallerRules`. @default false */
  readonly hasAllowedNames?: boolean;
  /** Whether clients need a certificate. @default false */
  readonly requiresClientCert?: boolean;
}

/** A transport with its server side. */
export interface ServedTransport extends PeerTransport {
  /** Serves a connection accepted at a peer URL, and takes ownership of the socket. */
  accept(socket: Socket): void;
}

/** etcd's rafthttp, byte for byte, over HTTP/1.1. Contacts nobody before `setMember`. */
export function createTransport(own: PeerIdentity, handler: PeerHandler, deps: TransportDeps): ServedTransport {
  return new HttpTransport(own, handler, deps);
}

class HttpTransport implements ServedTransport, PeerDirectory {
  readonly queries: PeerQueries;
  readonly #own: PeerIdentity;
  readonly #handler: PeerHandler;
  readonly #deps: LinkDeps;
  readonly #logLimiter: PeerLogLimiter;
  readonly #frames = new EntryFrames();
  readonly #server: HttpServer;
  readonly #snapshots: SnapshotUploader;
  readonly #prober: Prober;
  readonly #clones: CloneFilter;
  readonly #closeDialer: () => void;
  readonly #movedUrls: TransportDeps["movedUrls"];
  readonly #hasAllowedNames: boolean;
  readonly #links = new Map<bigint, PeerLink>();
  readonly #remotes = new Map<bigint, Pipeline>();
  /** Members whose messages were dropped, and that `#reportUnreachable` has yet to report. */
  #unreachable = new Set<bigint>();
  #stopped = false;
  #wasRemoved = false;

  constructor(own: PeerIdentity, handler: PeerHandler, deps: TransportDeps) {
    const { clock, logger, probes, metrics = noPeerMetrics } = deps;
    const logLimiter = new PeerLogLimiter({ clock, logger });
    const dialer = deps.dial === undefined ? peerDialer(deps.routes) : { dial: deps.dial, close() {} };
    const { dial } = dialer;
    this.#own = own;
    this.#handler = handler;
    const { timeouts = { readMs: silenceMaxMs, writeMs: silenceMaxMs } } = deps;
    this.#deps = { clock, logger, metrics, dial, logLimiter, timeouts };
    this.#closeDialer = () => dialer.close();
    this.#movedUrls = deps.movedUrls;
    this.#hasAllowedNames = deps.hasAllowedNames ?? false;
    this.#logLimiter = logLimiter;
    const toMember = { own, clock, dial, urlsOf: (id: bigint) => this.#links.get(id)?.picker };
    this.queries = createQueries(toMember);
    this.#prober = new Prober({ ...toMember, metrics, probes, activeSinceMs: (id) => this.activeSinceMs(id) });
    this.#clones = new CloneFilter({ ...toMember, logLimiter, probes });
    this.#snapshots = new SnapshotUploader({
      ...toMember,
      deps: this.#deps,
      onSent: (id, ok) => this.#reportSnapshot(id, ok),
      onRemoved: () => this.#removed(),
    });
    const bodies = { bytes: 0 };
    const served = { own, handler, directory: this, logLimiter, clock, bodies, logger, metrics, probes };
    const router = requestRouter(
      { ...served, clones: this.#clones, dial, requiresClientCert: deps.requiresClientCert ?? false },
      deps.onInternalError ?? logInternalErrors(logger),
    );
    this.#server = new HttpServer(router, { clock, logLimiter });
  }

  send(messages: readonly Message[]): void {
    const touched = new Set<PeerLink>();
    for (const message of withoutSupersededAcks(messages)) {
      const link = this.#links.get(message.to);
      if (link !== undefined) {
        link.add(message);
        touched.add(link);
      } else {
        this.#sendToRemote(message);
      }
    }
    for (const link of touched) link.flush();
    this.#frames.clear();
  }

  sendSnapshot(message: Message, body: SnapshotBody): void {
    this.#snapshots.send(message, body);
  }

  setMember(id: bigint, recorded: readonly string[]): void {
    if (this.#stopped || id === this.#own.memberId) return;
    const peerUrls = this.#movedUrls?.(id, recorded) ?? recorded;
    const known = this.#links.get(id);
    if (known !== undefined) {
      known.picker.update(peerUrls);
      return;
    }
    this.#removeRemote(id);
    const link = new PeerLink(peerUrls, {
      own: this.#own,
      peerId: id,
      frames: this.#frames,
      receive: (message) => this.#receive(id, message),
      onUnreachable: () => this.#reportUnreachable(id),
      onInterrupted: () => this.#handler.interrupted(id),
      onGone: () => this.#handler.gone(id),
      onRemoved: () => this.#removed(),
      deps: this.#deps,
    });
    this.#links.set(id, link);
    this.#prober.add(id);
    this.#deps.metrics.known(formatHexId(id), true);
    this.#deps.logger.debug("added remote peer", this.#fields(id, peerUrls));
  }

  removeMember(id: bigint): void {
    this.#removeRemote(id);
    const link = this.#links.get(id);
    if (link === undefined) return;
    this.#links.delete(id);
    link.stop();
    this.#prober.remove(id);
    this.#clones.forget(id);
    this.#snapshots.abort(id);
    this.#deps.metrics.known(formatHexId(id), false);
    this.#deps.logger.info("removed remote peer", this.#fields(id));
  }

  activeSinceMs(id: bigint): MonotonicMs | undefined {
    return this.#links.get(id)?.activeSinceMs;
  }

  findFailure(id: bigint): string | undefined {
    return this.#links.get(id)?.failure;
  }

  findStoreKind(id: bigint): StoreKind {
    return this.#links.get(id)?.storeKind ?? "upstream";
  }

  accept(socket: Socket): void {
    if (this.#stopped) socket.destroy();
    else this.#server.accept(socket);
  }

  async stop(): Promise<void> {
    this.#stopped = true;
    for (const link of this.#links.values()) link.stop();
    for (const id of this.#remotes.keys()) this.#removeRemote(id);
    this.#links.clear();
    this.#prober.stop();
    this.#server.close();
    await this.#snapshots.stop();
    this.#closeDialer();
  }

  isMember(id: bigint): boolean {
    return this.#links.has(id);
  }

  listUrls(id: bigint): readonly string[] {
    return this.#links.get(id)?.picker.pickedFirst ?? [];
  }

  identify(request: IncomingMessage): PeerCaller {
    const listPeerUrls = (): string[] => [...this.#links.values()].flatMap(({ picker }) => picker.all);
    return identifyCaller(request, { hasAllowedNames: this.#hasAllowedNames, listPeerUrls });
  }

  attach(id: bigint, kind: StreamKind, response: ServerResponse): void {
    this.#links.get(id)?.attach(kind, response);
  }

  setStoreKind(id: bigint, kind: StoreKind): void {
    const link = this.#links.get(id);
    if (link !== undefined) link.storeKind = kind;
  }

  receive(message: ReceivedMessage): void {
    const { from, index, logTerm, type } = message;
    if (type === MessageType.preVote || type === MessageType.vote) {
      const link = this.#links.get(from);
      const atMs = this.#deps.clock.monotonicMs();
      if (link !== undefined) link.lastVoteRequest = { atMs, index, term: logTerm };
    }
    this.#handler.receive(message);
  }

  candidates(): readonly PeerCandidate[] {
    const nowMs = this.#deps.clock.monotonicMs();
    return [...this.#links].flatMap(([id, { lastVoteRequest }]) => {
      if (lastVoteRequest === undefined) return [];
      const { atMs, index, term } = lastVoteRequest;
      return [{ member: formatHexId(id), lastTerm: term, lastIndex: index, agoMs: nowMs - atMs }];
    });
  }

  addRemote(id: bigint, urls: readonly string[]): void {
    if (this.#stopped || id === this.#own.memberId) return;
    if (this.#links.has(id) || this.#remotes.has(id)) return;
    for (const oldest of this.#remotes.keys()) {
      if (this.#remotes.size < remotesMax) break;
      this.#removeRemote(oldest);
    }
    const pipeline = new Pipeline({
      own: this.#own,
      picker: new UrlPicker(urls),
      deps: this.#deps,
      onSent: (bytes) => this.#deps.metrics.sentBytes(formatHexId(id), bytes),
      onFailed: () => this.#reportUnreachable(id),
      onRemoved: () => this.#removed(),
    });
    this.#remotes.set(id, pipeline);
    this.#logLimiter.info("added new remote peer", "", this.#fields(id, urls));
  }

  #sendToRemote(message: Message): void {
    const remote = this.#remotes.get(message.to);
    if (remote !== undefined && !remote.add(message)) this.#reportUnreachable(message.to);
  }

  #removeRemote(id: bigint): void {
    this.#remotes.get(id)?.stop();
    this.#remotes.delete(id);
  }

  #receive(sender: bigint, message: ReceivedMessage): void {
    if (isAddressed(message, { own: this.#own.memberId, sender })) {
      this.receive(message);
      return;
    }
    this.#deps.metrics.receiveFailed(formatHexId(sender));
    this.#logLimiter.warn(
      "dropped a Raft message whose sender or receiver does not match its stream",
      formatHexId(sender),
      {
        "remote-peer-id": formatHexId(sender),
        from: formatHexId(message.from),
        to: formatHexId(message.to),
        "message-type": message.type,
      },
    );
  }

  /** The report is deferred, so that the handler is not re-entered while it is calling `send`. */
  #reportUnreachable(id: bigint): void {
    if (this.#unreachable.size === 0) {
      this.#deps.clock.soon(() => {
        const ids = this.#unreachable;
        this.#unreachable = new Set();
        if (this.#stopped) return;
        for (const unreachable of ids) this.#handler.unreachable(unreachable);
      });
    }
    this.#unreachable.add(id);
  }

  #reportSnapshot(id: bigint, ok: boolean): void {
    if (this.#stopped) return;
    if (!ok) this.#handler.unreachable(id);
    this.#handler.snapshotSent(id, ok);
  }

  /** Reports this member's removal to the handler only once, however many peers announce it. */
  #removed(): void {
    if (this.#stopped || this.#wasRemoved) return;
    this.#wasRemoved = true;
    this.#handler.removed();
  }

  #fields(id: bigint, urls?: readonly string[]): LogFields {
    return {
      "local-member-id": formatHexId(this.#own.memberId),
      "remote-peer-id": formatHexId(id),
      ...(urls === undefined ? {} : { "remote-peer-urls": urls }),
    };
  }
}

/**
 * Of a batch of acknowledgements to one member, only the last accepting one is sent, as it includes those before it.
 * Messages without a receiver are omitted.
 */
function withoutSupersededAcks(messages: readonly Message[]): readonly Message[] {
  const isAck = (m: Message): boolean => m.type === MessageType.appResp && !m.reject;
  if (messages.length < 2) return messages.filter((m) => m.to !== noMember);
  const acknowledged = new Set<bigint>();
  const kept: Message[] = [];
  for (const message of messages.toReversed()) {
    if (message.to === noMember) continue;
    if (isAck(message)) {
      if (acknowledged.has(message.to)) continue;
      acknowledged.add(message.to);
    }
    kept.push(message);
  }
  return kept.reverse();
}

type Endpoint = (request: IncomingMessage, response: ServerResponse) => void | Promise<void>;

/** All endpoints of a peer URL. */
function requestRouter(
  options: SnapshotEndpointOptions & StoreEndpointOptions & { readonly clones: CloneFilter },
  onInternalError: OnInternalError,
): RequestListener {
  const snapshots = new SnapshotEndpoint(options);
  const withoutClones =
    (endpoint: Endpoint): Endpoint =>
    async (request, response) => {
      const check = options.clones.check(request);
      if (check !== undefined) await check;
      // A stream that was closed during the check must not replace an open one.
      if (!request.socket.destroyed) await endpoint(request, response);
    };
  const stream = withoutClones((request, response) => serveStream(options, request, response));
  const exact: ReadonlyMap<string, Endpoint> = new Map<string, Endpoint>([
    ["/raft", withoutClones((request, response) => serveMessage(options, request, response))],
    ["/raft/probing", (request, response) => serveProbe(options, request, response)],
    ["/raft/snapshot", withoutClones((request, response) => snapshots.serve(request, response))],
    ["/members", (request, response) => serveMembers(options, request, response)],
    ["/members/hashkv", (request, response) => serveHash(options, request, response)],
    ["/leases", (request, response) => serveLeaseRenewal(options, request, response)],
    ["/leases/internal", (request, response) => serveLeaseTimeToLive(options, request, response)],
    ["/downgrade/enabled", (request, response) => serveDowngradeEnabled(options, request, response)],
    [tlsReportPath, (request, response) => serveTlsReport(options, request, response)],
    [proxyContactsPath, (request, response) => serveProxies(options, request, response)],
    [renewalBatchPath, (request, response) => serveRenewalBatch(options, request, response)],
    [statePath, (request, response) => serveState(options, request, response)],
    [dataReportPath, (request, response) => serveDataReport(options, request, response)],
    [sharedCaPath, (request, response) => serveSharedCa(options, request, response)],
    [storePath, (request, response) => serveStore(options, request, response)],
    ["/version", (request, response) => serveVersion(options, request, response)],
  ]);
  const endpointOf = (path: string): Endpoint | undefined => {
    if (path.startsWith("/raft/stream/")) return stream;
    if (path.startsWith("/members/promote/")) {
      return (request, response) => servePromotion(options, request, response);
    }
    return exact.get(path);
  };
  return (request, response) => {
    // These listeners only prevent uncaught errors. The endpoints detect a broken connection themselves.
    request.on("error", () => {});
    response.on("error", () => {});
    void serve(endpointOf(pathOf(request)), request, response).catch((error: unknown) => {
      if (error instanceof RequestError) {
        respondError(request, response, error);
        return;
      }
      onInternalError(error, pathOf(request));
      respondError(request, response, { status: 500, message: "Internal Server Error" });
    });
  };
}

async function serve(
  endpoint: Endpoint | undefined,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  if (endpoint === undefined) throw notFound();
  await endpoint(request, response);
}
