// Reads the v2 tree (layout in v2-state.ts) from a snapshot made by a 3.4 or 3.5 member.
import { type ClusterMember, formatHexId } from "../../platform/base/index.ts";
import { byId } from "./member.ts";
import { type JsonObject, MembershipFormatError, parseMember, parseObject } from "./member-json.ts";
import { isVersion } from "./version.ts";

/** The cluster as described in a raft snapshot. */
export interface V2State {
  /** The members are sorted by ID. */
  readonly members: readonly ClusterMember[];
  readonly removedIds: readonly bigint[];
  /** The cluster version, such as `3.5.0`, or undefined if none has been set yet. */
  readonly clusterVersion: string | undefined;
  /**
   * Whether it contains more than the cluster's own data: keys, directories or users (etcd 3.5:
   * membership.IsMetaStoreOnly).
   */
  readonly hasCustomContent: boolean;
}

type Children = ReadonlyMap<string, Node>;

interface Node {
  readonly path: string;
  /** Empty for a directory. */
  readonly value: string;
  readonly json: JsonObject;
}

const hexId = /^[0-9a-fA-F]{1,16}$/;

/**
 * @param bytes - `Snapshot.data` of raft; not kept.
 * @throws {MembershipFormatError} if they are not a v2 tree, or its members cannot be read.
 */
export function decodeV2State(bytes: Buffer): V2State {
  const top = listChildren(parseNode("", parseJsonObject(parse(bytes), "the state").Root));
  const cluster = top.get("0");
  if (cluster === undefined) throw new MembershipFormatError("Cannot read a v2 tree: no node /0");
  const parts = listChildren(cluster);
  const version = parts.get("version")?.value;
  if (version !== undefined && !isVersion(version)) {
    throw new MembershipFormatError(`Cannot read a v2 tree: /0/version is ${quote(version)}`);
  }
  const members = [...listChildren(parts.get("members"))].map(([name, node]) => memberAt(parseId(name, node), node));
  return {
    members: members.sort(byId),
    removedIds: [...listChildren(parts.get("removed_members"))].map(([name, node]) => parseId(name, node)),
    clusterVersion: version,
    hasCustomContent: [...top].some(([name, node]) => isCustom(name, node)),
  };
}

/**
 * Whether a top-level node holds user data. /2 holds v2 auth data, and keeps its empty directories and the auth flag
 * after all users and roles are deleted, so those do not count.
 */
function isCustom(name: string, node: Node): boolean {
  if (name === "0") return false;
  const below = [...listChildren(node).values()];
  return name === "2" ? below.some((child) => listChildren(child).size > 0) : below.length > 0;
}

function memberAt(id: bigint, node: Node): ClusterMember {
  const parts = listChildren(node);
  const raftAttributes = parts.get("raftAttributes")?.value;
  if (raftAttributes === undefined) {
    throw new MembershipFormatError(`Cannot read a v2 tree: member ${formatHexId(id)} has no raftAttributes`);
  }
  const attributes = parts.get("attributes")?.value ?? "{}";
  return parseMember({ ...parseObject(attributes), ...parseObject(raftAttributes), id });
}

function parseId(name: string, { path }: Node): bigint {
  if (!hexId.test(name)) {
    throw new MembershipFormatError(`Cannot read a v2 tree: ${quote(path)} does not name a member`);
  }
  return BigInt(`0x${name}`);
}

/** Returns a directory's children by name. The map is empty for a file or a missing node. */
function listChildren(node: Node | undefined): Children {
  const children = node?.json.Children ?? null;
  if (node === undefined || children === null) return new Map();
  const named = Object.entries(parseJsonObject(children, node.path === "" ? "/" : node.path));
  return new Map(named.map(([name, json]) => [name, parseNode(`${node.path}/${name}`, json)]));
}

function parseNode(path: string, json: unknown): Node {
  const object = parseJsonObject(json, path === "" ? "/" : path);
  const value = object.Value;
  if (typeof value !== "string") {
    throw new MembershipFormatError(`Cannot read a v2 tree: ${quote(path)} has no value`);
  }
  return { path, value, json: object };
}

/** Plain `JSON.parse` is precise enough here, because the tree has its 64-bit IDs only in names and strings. */
function parse(bytes: Buffer): unknown {
  try {
    return JSON.parse(bytes.toString());
  } catch (error) {
    throw new MembershipFormatError("Cannot read a v2 tree: not JSON", { cause: error });
  }
}

function parseJsonObject(value: unknown, what: string): JsonObject {
  if (typeof value !== "object" || value === null || Array.isArray(value)) {
    throw new MembershipFormatError(`Cannot read a v2 tree: ${quote(what)} is not an object`);
  }
  return value as JsonObject;
}

function quote(text: string): string {
  return JSON.stringify(text);
}
