import type { IncomingMessage, ServerResponse } from "node:http";
import { type Clock, formatHexId, parseHexId } from "../../../platform/base/index.ts";
import { type Message, MessageType, type ReceivedMessage } from "../../../raft/index.ts";
import { ProtobufError } from "../../../wire/protobuf/index.ts";
import { decodeMessage } from "../codec/message.ts";
import {
  clusterIdHeader,
  findRejection,
  type PeerIdentity,
  parseStoreKind,
  processHeader,
  readHeader,
  senderUrls,
  serverVersionHeader,
  storeKindHeaders,
} from "../http/identity.ts";
import type { PeerLogLimiter } from "../http/server.ts";
import { type BodiesInMemory, RequestError, readBody, requireMethod, respondNoContent } from "../http/server.ts";
import { messageBytesMax } from "../limits.ts";
import type { PeerCaller, PeerCandidate, PeerHandler, PeerMetrics, ProbeListener, StoreKind } from "../port.ts";
import type { StreamKind } from "./stream-reader.ts";

/** The part of the transport that the endpoints use to look up members and to pass on their traffic. */
export interface PeerDirectory {
  isMember(id: bigint): boolean;
  /** The registered peer URLs of another member. */
  listUrls(id: bigint): readonly string[];
  identify(request: IncomingMessage): PeerCaller;
  /** Uses `response` as the outgoing stream to the member. Its headers must have been sent. */
  attach(id: bigint, kind: StreamKind, response: ServerResponse): void;
  /** Records the kind of store that the member has announced. See `StoreKind`. */
  setStoreKind(id: bigint, kind: StoreKind): void;
  /** Passes a message for this member on. */
  receive(message: ReceivedMessage): void;
  /** Members that have requested votes. */
  candidates(): readonly PeerCandidate[];
  /** A sender that is not a member here, or not yet, expects responses at these URLs. */
  addRemote(id: bigint, urls: readonly string[]): void;
}

export interface RaftEndpointOptions {
  readonly probes?: ProbeListener | undefined;
  readonly own: PeerIdentity;
  readonly handler: PeerHandler;
  readonly directory: PeerDirectory;
  readonly logLimiter: PeerLogLimiter;
  readonly clock: Clock;
  readonly bodies: BodiesInMemory;
  readonly metrics: PeerMetrics;
}

/** Sets the headers of every response to raft traffic, and rejects senders that do not belong to the cluster. */
export function admit(
  { own, logLimiter }: Pick<RaftEndpointOptions, "own" | "logLimiter">,
  request: IncomingMessage,
  response: ServerResponse,
): void {
  response.setHeader(clusterIdHeader, formatHexId(own.clusterId));
  const rejection = findRejection(request.headers, own);
  if (rejection === undefined) return;
  const from = readHeader(request.headers, "X-Server-From") ?? "unknown";
  logLimiter.warn("rejected a request from another member", `${from} ${rejection}`, {
    error: rejection,
    "local-member-id": formatHexId(own.memberId),
    "local-member-cluster-id": formatHexId(own.clusterId),
    "remote-peer-id": from,
    "remote-peer-cluster-id": readHeader(request.headers, clusterIdHeader) ?? "unknown",
    "remote-peer-server-version": readHeader(request.headers, serverVersionHeader) ?? "unknown",
  });
  throw new RequestError(412, rejection);
}

/** Remembers the URLs at which a sender expects responses. */
export function rememberSender(directory: PeerDirectory, { headers }: IncomingMessage): void {
  const from = parseHexId(readHeader(headers, "X-Server-From"));
  const urls = senderUrls(headers);
  if (from !== undefined && urls.length > 0) directory.addRemote(from, urls);
}

/** The message types that a member may forward for another member. Their `from` may differ from the stream's sender. */
const forwarded: ReadonlySet<number> = new Set<number>([
  MessageType.prop,
  MessageType.readIndex,
  MessageType.transferLeader,
]);

/** Whether to accept a message on a stream from `sender`. Snapshots come with a store, never on a stream. */
export function isAddressed(
  { to, from, type }: Pick<Message, "to" | "from" | "type">,
  ends: { readonly own: bigint; readonly sender: bigint },
): boolean {
  return to === ends.own && type !== MessageType.snap && (from === ends.sender || forwarded.has(type));
}

/** `GET /raft/stream/<kind>/<id of the reader>`: a response that continues until one side closes it. */
export function serveStream(options: RaftEndpointOptions, request: IncomingMessage, response: ServerResponse): void {
  const { own, handler, directory, logLimiter } = options;
  requireMethod(request, response, "GET");
  response.setHeader(serverVersionHeader, own.serverVersion);
  admit(options, request, response);
  const parts = /^\/raft\/stream\/(msgapp|message)\/([^/]*)$/.exec(request.url ?? "");
  if (parts === null) throw new RequestError(404, "invalid path");
  const from = parseHexId(parts[2]);
  if (from === undefined) throw new RequestError(404, "invalid from");
  const fields = { "local-member-id": formatHexId(own.memberId), "remote-peer-id": formatHexId(from) };
  if (handler.isRemoved(from)) {
    logLimiter.warn("rejected stream from remote peer because it was removed", formatHexId(from), fields);
    throw new RequestError(410, "removed member");
  }
  if (!directory.isMember(from)) {
    const urls = senderUrls(request.headers);
    if (urls.length > 0) directory.addRemote(from, urls);
    logLimiter.warn("failed to find remote peer in cluster", formatHexId(from), fields);
    throw new RequestError(404, "error sender not found");
  }
  const to = readHeader(request.headers, "X-Raft-To");
  if (to !== formatHexId(own.memberId)) {
    const wanted = { ...fields, "remote-peer-id-header": to ?? "unknown" };
    logLimiter.warn("ignored streaming request; ID mismatch", formatHexId(from), wanted);
    throw new RequestError(412, "to field mismatch");
  }
  response.writeHead(200, storeKindHeaders);
  response.flushHeaders();
  directory.setStoreKind(from, parseStoreKind(request.headers));
  directory.attach(from, parts[1] as StreamKind, response);
}

/** `POST /raft`: one message, accepted before the response. */
export async function serveMessage(
  options: RaftEndpointOptions,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  const { own, handler, directory, logLimiter, metrics } = options;
  requireMethod(request, response, "POST");
  admit(options, request, response);
  rememberSender(directory, request);
  const body = await readMessage(options, request);
  const message = decodeBody(options, request, body);
  const from = formatHexId(message.from);
  metrics.receivedBytes(from, body.length);
  if (handler.isRemoved(message.from)) {
    logLimiter.warn("rejected Raft message from removed member", from, {
      "local-member-id": formatHexId(own.memberId),
      "removed-member-id": from,
    });
    throw new RequestError(403, "cannot process message from removed member");
  }
  if (message.to !== own.memberId) {
    logLimiter.warn("rejected Raft message to mismatch member", from, {
      "local-member-id": formatHexId(own.memberId),
      "mismatch-member-id": formatHexId(message.to),
    });
    // etcd 3.5 responds with 403 here, but its senders then assume that they were removed from the cluster, and stop.
    throw new RequestError(412, "to field mismatch");
  }
  if (message.type === MessageType.snap) {
    throw new RequestError(400, "a snapshot message must be sent to /raft/snapshot, with its database");
  }
  const sender = parseHexId(readHeader(request.headers, "X-Server-From"));
  if (sender !== undefined) directory.setStoreKind(sender, parseStoreKind(request.headers));
  directory.receive(message);
  respondNoContent(response);
}

async function readMessage(
  { clock, bodies, logLimiter, metrics }: RaftEndpointOptions,
  request: IncomingMessage,
): Promise<Buffer> {
  try {
    return await readBody(request, { clock, bodies, bytesMax: messageBytesMax });
  } catch (error) {
    if (!(error instanceof RequestError)) throw error;
    const remote = request.socket.remoteAddress ?? "unknown";
    metrics.receiveFailed(remote);
    logLimiter.warn("failed to read Raft message", remote, { "remote-addr": remote, error: error.message });
    throw error;
  }
}

function decodeBody(
  { logLimiter, metrics }: RaftEndpointOptions,
  { socket }: IncomingMessage,
  body: Buffer,
): ReceivedMessage {
  try {
    return decodeMessage(body, 0, body.length);
  } catch (error) {
    if (!(error instanceof ProtobufError)) throw error;
    const remote = socket.remoteAddress ?? "unknown";
    metrics.receiveFailed(remote);
    logLimiter.warn("failed to unmarshal Raft message", remote, { "remote-addr": remote, error: error.message });
    throw new RequestError(400, "error unmarshalling raft message", { cause: error });
  }
}

/** `GET /raft/probing`: to measure the round trip, compare clocks, and identify the process at a peer URL. */
export function serveProbe(
  { clock, own, probes }: RaftEndpointOptions,
  request: IncomingMessage,
  response: ServerResponse,
): void {
  requireMethod(request, response, "GET");
  const now = new Date(clock.wallMs()).toISOString();
  response.setHeader("Content-Type", "application/json");
  response.setHeader(clusterIdHeader, formatHexId(own.clusterId));
  if (own.processId !== undefined) response.setHeader(processHeader, own.processId);
  response.end(
    `${JSON.stringify({ OK: true, Now: now, member: formatHexId(own.memberId), traits: probes?.traits })}\n`,
  );
}
