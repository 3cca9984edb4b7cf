// HTTP/1 requests to the client and peer addresses of a member.
import type { IncomingMessage, RequestOptions } from "node:http";
import { isIP } from "node:net";
import type { TLSSocket } from "node:tls";
import { authorityOf, type ClientOptions, type Endpoint, settingsOf, tlsFor } from "../client/light/index.ts";
import type { Settings } from "../platform/config/index.ts";
import { namesOf } from "../platform/tls/index.ts";

/** Maximum size of a page; no server sends larger ones. */
const pageBytesMax = 16 * 1024 * 1024;

export interface HttpResponse {
  readonly status: number;
  readonly text: string;
  /** The server's clock, in whole seconds; undefined if it does not send it. */
  readonly date: Date | undefined;
  /** The server's certificate; undefined without TLS. */
  readonly certificate: ServerCertificate | undefined;
  /** The cluster ID in lower-case hex, in responses from a peer address. */
  readonly clusterId: string | undefined;
}

interface ServerCertificate {
  readonly end: Date;
  /** Names and addresses for which it is valid. */
  readonly hosts: readonly string[];
}

/** Sends a request to the first endpoint of the options. @throws {Error} */
export async function askHttp(
  options: ClientOptions,
  { path, timeoutMs }: { readonly path: string; readonly timeoutMs: number },
): Promise<HttpResponse> {
  const { endpoints, tls } = settingsOf(options);
  const endpoint = endpoints[0]!;
  const material = tlsFor(endpoint, tls);
  const request: RequestOptions = {
    ...addressOf(endpoint),
    path,
    headers: { host: authorityOf(endpoint) },
    signal: AbortSignal.timeout(timeoutMs),
    agent: false,
  };
  if (material === undefined) {
    const { get } = await import("node:http");
    return responseOf((onResponse) => get(request, onResponse));
  }
  const { get } = await import("node:https");
  const serverName = material.serverName ?? endpoint.serverName;
  const secure = {
    ...request,
    secureContext: material.secureContext,
    // An IP address cannot be requested as server name, but the certificate is still checked for it.
    ...(isIP(serverName) === 0 ? { servername: serverName } : {}),
    rejectUnauthorized: !material.isUnverified,
  };
  return responseOf((onResponse) => get(secure, onResponse));
}

function addressOf(endpoint: Endpoint): RequestOptions {
  return endpoint.kind === "unix" ? { socketPath: endpoint.path } : { host: endpoint.host, port: endpoint.port };
}

type Get = (onResponse: (response: IncomingMessage) => void) => NodeJS.EventEmitter;

function responseOf(get: Get): Promise<HttpResponse> {
  return new Promise((resolve, reject) => {
    const request = get((response) => {
      const certificate = certificateOf(response);
      const chunks: Buffer[] = [];
      let bytes = 0;
      response.on("error", reject);
      response.on("data", (chunk: Buffer) => {
        bytes += chunk.length;
        if (bytes > pageBytesMax) response.destroy(new Error(`more than ${pageBytesMax} bytes`));
        else chunks.push(chunk);
      });
      response.on("end", () => {
        const { date, "x-etcd-cluster-id": clusterId } = response.headers;
        resolve({
          status: response.statusCode ?? 0,
          text: Buffer.concat(chunks).toString(),
          date: date === undefined ? undefined : new Date(date),
          certificate,
          clusterId: typeof clusterId === "string" ? clusterId : undefined,
        });
      });
    });
    request.on("error", reject);
  });
}

function certificateOf({ socket }: IncomingMessage): ServerCertificate | undefined {
  if (!("getPeerX509Certificate" in socket)) return undefined;
  const certificate = (socket as TLSSocket).getPeerX509Certificate();
  if (certificate === undefined) return undefined;
  const { dns, ip } = namesOf(certificate);
  return { end: certificate.validToDate, hosts: [...dns, ...ip] };
}

// Reads `/metrics` of a server, in Prometheus' text format.

/** Names with their labels, as on the page: `etcd_server_has_leader`, `…_bucket{le="0.001"}`. */
export type Metrics = ReadonlyMap<string, number>;

/** Reads the metrics of the first endpoint in the options. @throws {Error} */
export async function readMetrics(options: ClientOptions, timeoutMs: number): Promise<Metrics> {
  const { status, text } = await askHttp(options, { path: "/metrics", timeoutMs });
  if (status !== 200) throw new Error(`status ${status}`);
  return parseMetrics(text);
}

export function parseMetrics(text: string): Metrics {
  const metrics = new Map<string, number>();
  for (const line of text.split("\n")) {
    const found = /^([a-zA-Z_:][^\s{]*(?:\{[^}]*\})?) (\S+)/.exec(line);
    if (found !== null) metrics.set(found[1]!, Number(found[2]));
  }
  return metrics;
}

/**
 * An upper bound for this quantile of a histogram's observations; Infinity above its last bound, undefined without
 * observations.
 */
export function quantileOf(metrics: Metrics, name: string, share: number): number | undefined {
  const bounds: { readonly bound: number; readonly count: number }[] = [];
  for (const [key, count] of metrics) {
    const le = key.startsWith(`${name}_bucket{`) ? /le="([^"]+)"/.exec(key)?.[1] : undefined;
    if (le === undefined) continue;
    bounds.push({ bound: le === "+Inf" ? Number.POSITIVE_INFINITY : Number(le), count });
  }
  bounds.sort((a, b) => a.bound - b.bound);
  const total = bounds.at(-1)?.count ?? 0;
  if (total === 0) return undefined;
  return bounds.find(({ count }) => count >= total * share)?.bound;
}

// Queries members at their peer addresses, which respond even without a quorum. No user is needed: with TLS, the
// certificate of this machine's member is enough.

const responseMs = 3_000;

/** Only used for https. */
export interface PeerTls {
  readonly caFile: string;
  readonly certFile: string;
  readonly keyFile: string;
}

export function peerTlsOf({ peerCertFile, peerKeyFile, peerTrustedCaFile }: Settings): PeerTls {
  return { caFile: peerTrustedCaFile, certFile: peerCertFile, keyFile: peerKeyFile };
}

/** @throws {Error} if there is no response */
export function askPeer(tls: PeerTls | undefined, peerUrl: string, path: string): Promise<HttpResponse> {
  const isSecure = tls !== undefined && peerUrl.startsWith("https:");
  const options = { endpoints: [peerUrl], ...(isSecure ? { tls } : {}) };
  return askHttp(options, { path, timeoutMs: responseMs });
}

/**
 * Peer URLs at which this machine's member may be listening.
 * @param address - An additional address of this machine.
 */
export function ownPeerUrls({ listenPeerUrls }: Settings, address?: string): readonly string[] {
  const places = listenPeerUrls.flatMap(({ href }) => {
    const { hostname, port, protocol } = new URL(href);
    const isEverywhere = hostname === "0.0.0.0" || hostname === "[::]";
    const other = address?.includes(":") ? `[${address}]` : address;
    const hosts = [isEverywhere ? "127.0.0.1" : hostname, ...(other === undefined ? [] : [other])];
    return hosts.map((host) => `${protocol}//${host}:${port}`);
  });
  return [...new Set(places)];
}

export interface ListedMember {
  readonly id: bigint;
  /** Empty until the member has started. */
  readonly name: string;
  readonly peerUrls: readonly string[];
  readonly clientUrls: readonly string[];
  readonly isLearner: boolean;
}

/** The member list according to the member at `peerUrl`. @throws {Error} */
export async function membersAt(tls: PeerTls | undefined, peerUrl: string): Promise<readonly ListedMember[]> {
  const { status, text } = await askPeer(tls, peerUrl, "/members");
  if (status !== 200) throw new Error(`${peerUrl} answers with status ${status}`);
  return (await import("../store/membership/index.ts")).decodeMembers(text);
}

/** The state of a member's log and store. IDs are hex. */
export interface PeerState {
  readonly member: string;
  /** "0" if no leader is known. */
  readonly leader: string;
  readonly lastTerm: number;
  readonly lastIndex: number;
  readonly revision: number;
  /** The restore that produced the member's data. */
  readonly restored?: {
    readonly revision: number;
    readonly raisedTo?: number;
    readonly token: string;
    readonly name: string;
  };
  /** Members that requested this member's vote, with their last log position at that time. Absent in older releases. */
  readonly candidates?: readonly {
    readonly member: string;
    readonly lastTerm: number;
    readonly lastIndex: number;
    readonly agoMs: number;
  }[];
  readonly clusterId: string;
}

/** "silent": no response. "unknown": the member does not report its state, as with upstream etcd. */
export async function stateAt(tls: PeerTls | undefined, peerUrl: string): Promise<PeerState | "silent" | "unknown"> {
  try {
    const { clusterId, status, text } = await askPeer(tls, peerUrl, "/appliance/state");
    if (status !== 200) return "unknown";
    return { ...(JSON.parse(text) as PeerState), clusterId: clusterId! };
  } catch {
    return "silent";
  }
}

/** The version of an upstream etcd member, such as `3.5.35`. Undefined for an appliance. @throws {Error} */
export async function upstreamVersionAt(tls: PeerTls | undefined, peerUrl: string): Promise<string | undefined> {
  const { text } = await askPeer(tls, peerUrl, "/version");
  const versions = JSON.parse(text) as { readonly etcdserver: string; readonly appliance?: string };
  return versions.appliance === undefined ? versions.etcdserver : undefined;
}
