// Plain requests of members, and of those that want to join. Statuses and texts are those of etcd 3.7 (packages
// etcdhttp, leasehttp and etcdserver).
import type { IncomingMessage, ServerResponse } from "node:http";
import { EtcdError, type EtcdErrorKind, formatHexId } from "../../../platform/base/index.ts";
import {
  encodeInParts,
  etcdserverpb,
  leasepb,
  ProtobufError,
  sizeVarint,
  writeVarint,
} from "../../../wire/protobuf/index.ts";
import { clusterIdHeader } from "../http/identity.ts";
import { notFound, RequestError, readBody, requireMethod, respond, respondJson } from "../http/server.ts";
import { queryRequestBytesMax, renewalsPerBatchMax } from "../limits.ts";
import type { RaftEndpointOptions } from "../messages/endpoints.ts";
import type { PeerLease } from "../port.ts";
import { leaseResponseTag, queryTexts } from "./queries.ts";
import { decodeInt64s, encodeInt64s } from "./renewal-batch.ts";

type Options = Pick<RaftEndpointOptions, "own" | "handler" | "directory" | "clock" | "bodies">;

const protobufType = "application/protobuf";

export function serveVersion({ own, handler }: Options, request: IncomingMessage, response: ServerResponse): void {
  requireMethod(request, response, "GET");
  const versions = {
    etcdserver: handler.serverVersion(),
    etcdcluster: handler.clusterVersion(),
    storage: handler.storageVersion(),
    // The actual version, for members of the appliance.
    appliance: own.serverVersion,
  };
  respond(response, "application/json", JSON.stringify(versions));
}

type Endpoint = (options: Options, request: IncomingMessage, response: ServerResponse) => Promise<void>;

/** A GET endpoint without parameters. The response carries the cluster ID. */
function getEndpoint(contentType: string, responseOf: (options: Options) => string | Promise<string>): Endpoint {
  return async (options, request, response) => {
    requireMethod(request, response, "GET");
    response.setHeader(clusterIdHeader, formatHexId(options.own.clusterId));
    respond(response, contentType, await responseOf(options));
  };
}

/** `GET /members` */
export const serveMembers = getEndpoint("application/json", ({ handler }) => `${handler.membersJson()}\n`);

/** `GET /appliance/state`: for operators who compare members that cannot serve clients. */
export const serveState = getEndpoint("application/json", async ({ directory, handler }) => {
  const restored = await handler.restoredFrom?.();
  const note = restored === undefined ? {} : { restored: JSON.parse(restored) as unknown };
  return JSON.stringify({ ...handler.state(), candidates: directory.candidates(), ...note });
});

/** `GET /appliance/proxies` */
export const serveProxies = getEndpoint("application/json", ({ handler }) =>
  JSON.stringify(handler.listProxies?.() ?? []),
);

/** `GET /appliance/tls` */
export const serveTlsReport = getEndpoint("application/json", async ({ handler }) => {
  if (handler.reportTls === undefined) throw notFound();
  return JSON.stringify(await handler.reportTls());
});

/** `GET /downgrade/enabled`: `true` or `false`, as text. */
export const serveDowngradeEnabled = getEndpoint("text/plain", async ({ handler }) => {
  const enabled = await callHandler({}, () => handler.downgradeEnabled?.());
  if (enabled === undefined) throw notFound();
  return String(enabled);
});

/** `POST /members/promote/<decimal id>` */
export async function servePromotion(
  { own, handler, directory }: Options,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  requireMethod(request, response, "POST");
  response.setHeader(clusterIdHeader, formatHexId(own.clusterId));
  const text = pathOf(request).slice("/members/promote/".length);
  const isId = /^\d{1,20}$/.test(text) && BigInt(text) <= 0xffff_ffff_ffff_ffffn;
  if (!isId) throw new RequestError(404, `member ${text} not found in cluster`);
  const members = await callHandler(promotionFailures, () =>
    handler.promote(BigInt(text), directory.identify(request)),
  );
  respondJson(response, members);
}

const promotionFailures: FailureTable = {
  MemberNotFound: { status: 404, message: queryTexts.memberNotFound },
  MemberNotLearner: { status: 412, message: queryTexts.memberNotLearner },
  LearnerNotReady: { status: 412, message: queryTexts.learnerNotReady },
  Timeout: { status: 408, message: queryTexts.timeout },
};

/** `GET /members/hashkv` with `{"revision":N}` as its body. */
export async function serveHash(options: Options, request: IncomingMessage, response: ServerResponse): Promise<void> {
  const { own, handler } = options;
  requireMethod(request, response, "GET");
  // If the address belonged to a member of another cluster before, that cluster still sends requests to it.
  const requested = request.headers[clusterIdHeader.toLowerCase()];
  if (requested !== undefined && requested !== formatHexId(own.clusterId)) {
    throw new RequestError(412, "cluster ID mismatch");
  }
  const revision = parseRevision(await readQueryBody(request, options));
  if (revision === undefined) throw new RequestError(400, "error unmarshalling request");
  const hash = await callHandler(hashFailures, () => handler.hashKv(revision));
  response.setHeader(clusterIdHeader, formatHexId(own.clusterId));
  const header = { revision: hash.revision };
  const json = { header, hash: hash.hash, compact_revision: hash.compactRevision };
  respond(response, "application/json", JSON.stringify(json));
}

const hashFailures: FailureTable = {
  Compacted: { status: 400, message: queryTexts.compacted },
  FutureRev: { status: 400, message: queryTexts.futureRevision },
};

/** An absent revision is 0, as in Go's decoder. */
function parseRevision(body: Buffer): number | undefined {
  try {
    const parsed: unknown = JSON.parse(body.toString());
    if (typeof parsed !== "object" || parsed === null) return undefined;
    const revision: unknown = Reflect.get(parsed, "revision") ?? 0;
    return typeof revision === "number" && Number.isSafeInteger(revision) ? revision : undefined;
  } catch {
    return undefined;
  }
}

/** `POST /leases`: renews a lease. */
export async function serveLeaseRenewal(
  options: Options,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  requireMethod(request, response, "POST");
  const body = await readQueryBody(request, options);
  const { id } = decoded(() => etcdserverpb.LeaseKeepAliveRequest.decode(body));
  const ttl = await callHandler(leaseFailures, () => options.handler.renewLease(id));
  const { LeaseKeepAliveResponse } = etcdserverpb;
  const renewed = LeaseKeepAliveResponse.encode(LeaseKeepAliveResponse.create({ id, ttl }));
  respond(response, protobufType, renewed);
}

/** `POST /appliance/leases` */
export const serveRenewalBatch: Endpoint = async ({ handler, clock, bodies }, request, response) => {
  requireMethod(request, response, "POST");
  const body = await readBody(request, { clock, bodies, bytesMax: 8 * renewalsPerBatchMax });
  if (body.length % 8 !== 0) throw new RequestError(400, "error unmarshalling request");
  const ttls = await callHandler({}, () => handler.renewLeases?.(decodeInt64s(body)));
  if (ttls === undefined) throw notFound();
  respond(response, "application/octet-stream", encodeInt64s(ttls.map((ttl) => ttl ?? -1n)));
};

const leaseFailures: FailureTable = {
  LeaseNotFound: { status: 404, message: queryTexts.leaseNotFound },
  NotPrimaryLessor: { status: 400, message: queryTexts.notPrimary },
  Timeout: { status: 408, message: queryTexts.leaseTimeout },
};

/** `POST /leases/internal`: the remaining time of a lease. */
export async function serveLeaseTimeToLive(
  options: Options,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  requireMethod(request, response, "POST");
  const body = await readQueryBody(request, options);
  const { leaseTimeToLiveRequest } = decoded(() => leasepb.LeaseInternalRequest.decode(body));
  const { id, keys } = leaseTimeToLiveRequest ?? etcdserverpb.LeaseTimeToLiveRequest.create();
  const requested = { leaseId: id, keys };
  const lease = await callHandler(leaseFailures, () => options.handler.leaseTimeToLive(requested));
  if (lease.ttl < 0n) throw new RequestError(404, queryTexts.leaseNotFound);
  const parts = await leaseParts(id, lease, () => options.clock.yield());
  const length = parts.reduce((sum, part) => sum + part.length, 0);
  response.writeHead(200, { "Content-Type": protobufType, "Content-Length": length });
  for (const part of parts) response.write(part);
  response.end();
}

/** Encodes a LeaseInternalResponse in parts, with pauses in between, because a lease may have very many keys. */
async function leaseParts(
  id: bigint,
  { ttl, grantedTtl, keys }: PeerLease,
  pause: () => Promise<void>,
): Promise<readonly Buffer[]> {
  const { LeaseTimeToLiveResponse, ResponseHeader } = etcdserverpb;
  const header = ResponseHeader.create();
  const fixed = LeaseTimeToLiveResponse.create({ header, id, ttl, grantedTtl });
  const list = await encodeInParts(LeaseTimeToLiveResponse, keys, {
    message: (some) => LeaseTimeToLiveResponse.create({ keys: toBuffers(some) }),
    pause,
  });
  const parts = [LeaseTimeToLiveResponse.encode(fixed), ...list];
  const length = parts.reduce((sum, part) => sum + part.length, 0);
  const tag = Buffer.alloc(1 + sizeVarint(length), leaseResponseTag);
  writeVarint(length, tag, 1);
  return [tag, ...parts];
}

function toBuffers(keys: readonly string[]): Buffer[] {
  return keys.map((key) => Buffer.from(key, "latin1"));
}

export function pathOf({ url = "/" }: IncomingMessage): string {
  const mark = url.indexOf("?");
  return mark < 0 ? url : url.slice(0, mark);
}

function readQueryBody(request: IncomingMessage, { clock, bodies }: Options): Promise<Buffer> {
  return readBody(request, { clock, bodies, bytesMax: queryRequestBytesMax });
}

function decoded<T>(decode: () => T): T {
  try {
    return decode();
  } catch (cause) {
    if (!(cause instanceof ProtobufError)) throw cause;
    throw new RequestError(400, "error unmarshalling request", { cause });
  }
}

type FailureTable = Partial<Record<EtcdErrorKind, { readonly status: number; readonly message: string }>>;

/**
 * Runs `call`, and translates an EtcdError into an HTTP error through `table`. An error that is not in the table gets
 * status 500 and keeps its text, which the other member may recognize.
 * @throws {RequestError} for a rejection
 */
async function callHandler<T>(table: FailureTable, call: () => T | Promise<T>): Promise<T> {
  try {
    return await call();
  } catch (error) {
    if (!(error instanceof EtcdError)) throw error;
    const { status, message } = table[error.kind] ?? { status: 500, message: error.message };
    throw new RequestError(status, message, { cause: error });
  }
}
