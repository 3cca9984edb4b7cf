// The headers that members send with every request to one another, and how they are checked.
//
//   X-Server-From          sender's id, hex             X-Server-Version        sender's version
//   X-Etcd-Cluster-ID      cluster id, hex              X-Min-Cluster-Version   oldest version it works with
//   X-PeerURLs             sender's URLs, by commas     X-Raft-To               receiver's id, hex (streams only)
import type { IncomingHttpHeaders, OutgoingHttpHeaders } from "node:http";
import { formatHexId } from "../../../platform/base/index.ts";
import { remoteUrlsMax } from "../limits.ts";
import type { SnapshotFormat, StoreKind } from "../port.ts";

/** This member, as the others see it. */
export interface PeerIdentity {
  readonly memberId: bigint;
  readonly clusterId: bigint;
  /** Returns the current peer URLs, which may change while the member runs. */
  readonly peerUrls: () => readonly string[];
  /** The member's etcd version, such as `3.7.4`. */
  readonly serverVersion: string;
  /** A random value for each start, which distinguishes a member from its clones. */
  readonly processId?: string | undefined;
}

export const clusterIdHeader = "X-Etcd-Cluster-ID";
export const serverVersionHeader = "X-Server-Version";
/** Sent with requests and with responses to probes. Upstream neither sends nor reads it. */
export const processHeader = "X-Etcd-Appliance-Process";

/** The oldest etcd that is supported. */
const minClusterVersion = "3.0.0";
/** Assumed if a request has no version headers. */
const unknownVersion = "2.0.0";

export const rejections = {
  incompatibleVersion: "incompatible version",
  clusterIdMismatch: "cluster ID mismatch",
  clone:
    "this is a clone, as another process with its member ID has responded at the member's peer URL; stop the clone, or restart it if the original is gone for good",
} as const;
type Rejection = (typeof rejections)[keyof typeof rejections];

export function requestHeaders(own: PeerIdentity): OutgoingHttpHeaders {
  return {
    "X-Server-From": formatHexId(own.memberId),
    [serverVersionHeader]: own.serverVersion,
    "X-Min-Cluster-Version": minClusterVersion,
    [clusterIdHeader]: formatHexId(own.clusterId),
    "X-PeerURLs": own.peerUrls().join(","),
    ...(own.processId !== undefined && { [processHeader]: own.processId }),
  };
}

export function readHeader(headers: IncomingHttpHeaders, name: string): string | undefined {
  const value = headers[name.toLowerCase()];
  return Array.isArray(value) ? value[0] : value;
}

/** The sender's own URLs. */
export function senderUrls(headers: IncomingHttpHeaders): readonly string[] {
  const text = readHeader(headers, "X-PeerURLs") ?? "";
  const urls = text.split(",", remoteUrlsMax);
  return urls.filter((url) => URL.canParse(url));
}

/** Major and minor as one comparable number; undefined if it is not a version. */
function parseMinor(version: string): number | undefined {
  const parts = /^(\d{1,4})\.(\d{1,4})\.\d+/.exec(version);
  return parts === null ? undefined : Number(parts[1]) * 10_000 + Number(parts[2]);
}

/** Whether two members are compatible: neither is older than the oldest version that the other accepts. */
function isCompatible(headers: IncomingHttpHeaders, serverVersion: string): boolean {
  const remote = parseMinor(readHeader(headers, serverVersionHeader) || unknownVersion);
  const remoteMin = parseMinor(readHeader(headers, "X-Min-Cluster-Version") || unknownVersion);
  const local = parseMinor(serverVersion);
  const localMin = parseMinor(minClusterVersion);
  if (remote === undefined || remoteMin === undefined) return false;
  return local !== undefined && localMin !== undefined && remote >= localMin && remoteMin <= local;
}

/** Why a request does not belong to this cluster; undefined if it does. */
export function findRejection(headers: IncomingHttpHeaders, own: PeerIdentity): Rejection | undefined {
  if (!isCompatible(headers, own.serverVersion)) return rejections.incompatibleVersion;
  const isAppliance = readHeader(headers, clusterIdHeader) === formatHexId(own.clusterId);
  return isAppliance ? undefined : rejections.clusterIdMismatch;
}

/** Whether a response comes from this cluster. Only then is its claim that this member was removed believed. */
export function isSameCluster(headers: IncomingHttpHeaders, own: PeerIdentity): boolean {
  return readHeader(headers, clusterIdHeader) === formatHexId(own.clusterId);
}

// These appliance-only headers announce the snapshot format that a member accepts. They are sent with stream requests,
// stream responses and single messages, so any contact reveals them. On `POST /raft/snapshot`, `snapshotFormatHeader`
// means that the body consists of database files. Upstream members ignore these headers.

export const snapshotFormatHeader = "X-Etcd-Appliance-Snapshot";
/** A member with another data format gets a bbolt file instead of the files. */
const dataFormatHeader = "X-Etcd-Appliance-Data-Format";

/** The version of the frames in which files are sent. */
const filesVersion = "leveldb-files/4";
const dataFormat = "3";

export const storeKindHeaders = { [snapshotFormatHeader]: filesVersion, [dataFormatHeader]: dataFormat } as const;

export function parseStoreKind(headers: IncomingHttpHeaders): StoreKind {
  if (readHeader(headers, snapshotFormatHeader) !== filesVersion) return "upstream";
  return readHeader(headers, dataFormatHeader) === dataFormat ? "same-format" : "other-format";
}

/** Returns the headers that declare the format of a snapshot upload. */
export function formatHeader(format: SnapshotFormat): Readonly<Record<string, string>> {
  return format === "files" ? storeKindHeaders : {};
}

/** Returns the format of a snapshot upload, or undefined if the header names an unknown format. */
export function parseFormat(headers: IncomingHttpHeaders): SnapshotFormat | undefined {
  const text = readHeader(headers, snapshotFormatHeader);
  if (text === undefined) return "bolt";
  return text === filesVersion ? "files" : undefined;
}
