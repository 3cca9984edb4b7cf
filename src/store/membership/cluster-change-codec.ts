// Cluster changes as log entries. 3.4 and 3.5 members write them as v2 requests, later ones as fields of
// InternalRaftRequest. The fields are known since 3.5; the v2 form is read until 3.6, and ignored by 3.7:
//
//   clusterMemberAttrSet   PUT /0/members/<hex id>/attributes   {"name":"default","clientURLs":[..]}
//   clusterVersionSet      PUT /0/version                       3.5.0
import { formatHexId } from "../../platform/base/index.ts";
import { etcdserverpb, membershippb } from "../../wire/protobuf/index.ts";
import { type Attributes, decodeAttributes, encodeAttributes } from "./member-json.ts";
import type { ClusterChange } from "./membership-change.ts";
import { isVersion } from "./version.ts";

const { Request } = etcdserverpb;
const { ClusterMemberAttrSetRequest, ClusterVersionSetRequest } = membershippb;

const attributesPath = /^\/0\/members\/([0-9a-fA-F]{1,16})\/attributes$/;
const versionPath = "/0/version";

export function attributesRequest(id: bigint, attributes: Attributes): etcdserverpb.Request {
  const path = `/0/members/${formatHexId(id)}/attributes`;
  return Request.create({ method: "PUT", path, val: encodeAttributes(attributes) });
}

export function versionRequest(version: string): etcdserverpb.Request {
  return Request.create({ method: "PUT", path: versionPath, val: version });
}

/** Attributes that members publish about themselves, and the cluster's version. */
export type PublishedChange = Exclude<ClusterChange, { readonly kind: "downgrade" }>;

/** A change in the v2 form, which 3.4 can read. */
export function encodeV2Change(change: PublishedChange): etcdserverpb.Request {
  return change.kind === "version" ? versionRequest(change.version) : attributesRequest(change.id, change.attributes);
}

/** A change in the v3 form, introduced by 3.5. */
export function encodeClusterChange(
  change: PublishedChange,
): Pick<Partial<etcdserverpb.InternalRaftRequest>, "clusterVersionSet" | "clusterMemberAttrSet"> {
  if (change.kind === "version") {
    return { clusterVersionSet: ClusterVersionSetRequest.create({ ver: change.version }) };
  }
  const { id: memberId, attributes } = change;
  const memberAttributes = membershippb.Attributes.create(attributes);
  return { clusterMemberAttrSet: ClusterMemberAttrSetRequest.create({ memberId, memberAttributes }) };
}

/**
 * The cluster change in a v2 request; undefined if it is about something else.
 * @throws {MembershipFormatError}
 */
export function decodeV2Request(request: etcdserverpb.Request): ClusterChange | undefined {
  const { method, path, val } = request;
  if (method !== "PUT") return undefined;
  if (path === versionPath) return isVersion(val) ? { kind: "version", version: val } : undefined;
  const match = attributesPath.exec(path);
  if (match === null) return undefined;
  return { kind: "attributes", id: BigInt(`0x${match[1]}`), attributes: decodeAttributes(val) };
}

/** The cluster change in a v3 request; undefined if it is about something else. */
export function decodeClusterRequest(request: etcdserverpb.InternalRaftRequest): ClusterChange | undefined {
  const { clusterMemberAttrSet, clusterVersionSet, downgradeInfoSet } = request;
  if (clusterMemberAttrSet !== undefined) {
    const { memberId: id, memberAttributes } = clusterMemberAttrSet;
    const { name = "", clientUrls = [] } = memberAttributes ?? {};
    return { kind: "attributes", id, attributes: { name, clientUrls } };
  }
  if (clusterVersionSet !== undefined) {
    const { ver: version } = clusterVersionSet;
    return isVersion(version) ? { kind: "version", version } : undefined;
  }
  if (downgradeInfoSet !== undefined) {
    const { enabled, ver } = downgradeInfoSet;
    return { kind: "downgrade", downgrade: { enabled, targetVersion: enabled ? ver : "" } };
  }
  return undefined;
}
