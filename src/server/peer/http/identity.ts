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
  /** May change while the member runs. */
  readonly peerUrls: () => readonly string[];
  /** `3.5.17` */
  readonly serverVersion: string;
}

export const clusterIdHeader = "X-Etcd-Cluster-ID";
export const serverVersionHeader = "X-Server-Version";

/** The oldest etcd that is supported. */
const minClusterVersion = "3.0.0";
/** Assumed if a request has no version headers. */
const unknownVersion = "2.0.0";

export const rejections = {
  incompatibleVersion: "incompatible version",
  clusterIdMismatch: "cluster ID mismatch",
} as const;
type Rejection = (typeof rejections)[keyof typeof rejections];

export function requestHeaders(own: PeerIdentity): OutgoingHttpHeaders {
  return {
    "X-Server-From": formatHexId(own.memberId),
    [serverVersionHeader]: own.serverVersion,
    "X-Min-Cluster-Version": minClusterVersion,
    [clusterIdHeader]: formatHexId(own.clusterId),
    "X-PeerURLs": own.peerUrls().join(","),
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

/** Only a member of the same cluster can say that this one was removed from it. */
export function isSameCluster(headers: IncomingHttpHeaders, own: PeerIdentity): boolean {
  return readHeader(headers, clusterIdHeader) === formatHexId(own.clusterId);
}

// The appliance's own headers say in which form a member accepts a store. They are sent with requests for streams, on
// the streams themselves and with single messages, so that they are known after any contact with the member. On `POST
// /raft/snapshot` the first one says that the store is sent as the files of its database. Upstream members ignore them.

export const snapshotFormatHeader = "X-Etcd-Appliance-Snapshot";
/** Release 1.0 does not send this one. Its files have data format 2, and are migrated on arrival. */
const dataFormatHeader = "X-Etcd-Appliance-Data-Format";

/** The version of the frames in which files are sent. */
const filesVersion = "leveldb-files/4";
const dataFormat = "3";

export const storeKindHeaders = { [snapshotFormatHeader]: filesVersion, [dataFormatHeader]: dataFormat } as const;

export function parseStoreKind(headers: IncomingHttpHeaders): StoreKind {
  if (readHeader(headers, snapshotFormatHeader) !== filesVersion) return "upstream";
  return readHeader(headers, dataFormatHeader) === dataFormat ? "same-format" : "other-format";
}

/** Sent with a snapshot. */
export function formatHeader(format: SnapshotFormat): Readonly<Record<string, string>> {
  return format === "files" ? storeKindHeaders : {};
}

/** undefined for an unknown format */
export function parseFormat(headers: IncomingHttpHeaders): SnapshotFormat | undefined {
  const text = readHeader(headers, snapshotFormatHeader);
  if (text === undefined) return "bolt";
  return text === filesVersion ? "files" : undefined;
}
