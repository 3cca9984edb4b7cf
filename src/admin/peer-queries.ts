// Queries members at their peer addresses, which respond even without a quorum. No user is needed: with TLS, the
// certificate of this machine's member is enough.

import { formatHostPort, isWildcard } from "../platform/address/index.ts";
import { type TlsReport, tlsReportPath } from "../platform/base/index.ts";
import type { Settings } from "../platform/config/index.ts";
import { fetchPage, type Page } from "./fetch-page.ts";

const queryTimeoutMs = 3_000;

/** Only used for https. */
export interface PeerTls {
  readonly caFile: string;
  readonly certFile: string;
  readonly keyFile: string;
}

export function getPeerTls({ peerCertFile, peerKeyFile, peerTrustedCaFile }: Settings): PeerTls {
  return { caFile: peerTrustedCaFile, certFile: peerCertFile, keyFile: peerKeyFile };
}

/** @throws {Error} if there is no response */
export function queryPeer(tls: PeerTls | undefined, peerUrl: string, path: string): Promise<Page> {
  const isSecure = tls !== undefined && peerUrl.startsWith("https:");
  const options = { endpoints: [peerUrl], ...(isSecure ? { tls } : {}) };
  return fetchPage(options, { path, timeoutMs: queryTimeoutMs });
}

/**
 * Peer URLs at which this machine's member may be listening.
 * @param address - An additional address of this machine.
 */
export function localPeerUrls({ listenPeerUrls }: Settings, address?: string): readonly string[] {
  const places = listenPeerUrls.flatMap((url) => {
    if (url.kind === "unix") return [url.href];
    const hosts = [isWildcard(url.host) ? "127.0.0.1" : url.host, ...(address === undefined ? [] : [address])];
    return hosts.map((host) => `${url.scheme}://${formatHostPort(host, url.port)}`);
  });
  return [...new Set(places)];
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
    /** The restored members in the form of `--initial-cluster`, sorted. Data restored by older releases lacks it. */
    readonly members?: string;
  };
  /** Members that requested this member's vote, with their last log position at that time. */
  readonly candidates?: readonly {
    readonly member: string;
    readonly lastTerm: number;
    readonly lastIndex: number;
    readonly agoMs: number;
  }[];
  readonly clusterId: string;
}

/** Returns "silent" without a response, and "unknown" if the member does not report its state, like upstream etcd. */
export async function queryPeerState(
  tls: PeerTls | undefined,
  peerUrl: string,
): Promise<PeerState | "silent" | "unknown"> {
  try {
    const { clusterId, status, text } = await queryPeer(tls, peerUrl, "/appliance/state");
    if (status !== 200) return "unknown";
    return { ...(JSON.parse(text) as PeerState), clusterId: clusterId! };
  } catch {
    return "silent";
  }
}

/** The version of an upstream etcd member, such as `3.5.35`. Undefined for an appliance. @throws {Error} */
export async function queryUpstreamVersion(tls: PeerTls | undefined, peerUrl: string): Promise<string | undefined> {
  const { text } = await queryPeer(tls, peerUrl, "/version");
  const versions = JSON.parse(text) as { readonly etcdserver: string; readonly appliance?: string };
  return versions.appliance === undefined ? versions.etcdserver : undefined;
}

/** Undefined for upstream etcd. @throws {Error} if no URL responds */
export async function queryTlsReport(
  tls: PeerTls | undefined,
  peerUrls: readonly string[],
): Promise<TlsReport | undefined> {
  const { status, text } = await Promise.any(peerUrls.map((url) => queryPeer(tls, url, tlsReportPath))).catch(
    ({ errors }: AggregateError) => Promise.reject(new Error(`${peerUrls[0]}: ${errors[0]?.message}`)),
  );
  return status === 200 ? (JSON.parse(text) as TlsReport) : undefined;
}
