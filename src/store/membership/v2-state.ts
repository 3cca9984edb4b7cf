// The membership as etcd's v2 tree, which raft snapshots contain for 3.4 and 3.5 members:
//
//   /0/members/<hex id>/raftAttributes   {"peerURLs":[..],"isLearner":true}
//   /0/members/<hex id>/attributes       {"name":"default","clientURLs":[..]}
//   /0/removed_members/<hex id>          (empty)
//   /0/version                           3.5.0
//   /1                                   the keys of clients: see src/store/v2store
//
// Each node is {"Path","CreatedIndex","ModifiedIndex","ExpireTime","Value","Children"}; Children is null for a file.
import { type ClusterMember, formatHexId, goJsonString } from "../../platform/base/index.ts";
import { isStarted } from "./member.ts";
import { encodeAttributes, encodeRaftAttributes } from "./member-json.ts";

/** The size of the v2 event history. etcd uses the decoded array as its ring buffer, so every slot must exist. */
const eventHistoryCapacity = 1000;
const neverExpires = "0001-01-01T00:00:00Z";

interface ClusterView {
  members(): readonly ClusterMember[];
  removedIds(): readonly bigint[];
  readonly clusterVersion: string | undefined;
}

/** A directory, or a file's text. */
type Tree = { readonly [name: string]: Tree } | string;

/** Encodes the directory /0, which holds the members and the cluster version. */
export function encodeV2Cluster(view: ClusterView): string {
  return encodeNode("/0", clusterTree(view));
}

export function encodeV2State(view: ClusterView): Buffer {
  const tree = clusterTree(view);
  const root = encodeNode("/", { 0: tree, 1: {} });
  const events = new Array<string>(eventHistoryCapacity).fill("null").join(",");
  const queue = `{"Events":[${events}],"Size":0,"Front":0,"Back":0,"Capacity":${eventHistoryCapacity}}`;
  const history = `{"Queue":${queue},"StartIndex":0,"LastIndex":0}`;
  return Buffer.from(
    `{"Root":${root},"WatcherHub":{"EventHistory":${history}},"CurrentIndex":${countFiles(tree)},"Stats":{},"CurrentVersion":2}`,
  );
}

/** Counts the files in the tree. Each counts as one write. */
function countFiles(tree: Tree): number {
  if (typeof tree === "string") return 1;
  return Object.values(tree).reduce((sum, child) => sum + countFiles(child), 0);
}

function clusterTree(view: ClusterView): Tree {
  const tree: Record<string, Tree> = {
    members: Object.fromEntries(view.members().map((m) => [formatHexId(m.id), memberTree(m)])),
  };
  const removed = view.removedIds().map((id) => [formatHexId(id), ""]);
  if (removed.length > 0) tree.removed_members = Object.fromEntries(removed);
  if (view.clusterVersion !== undefined) tree.version = view.clusterVersion;
  return tree;
}

function memberTree(member: ClusterMember): Tree {
  const raftAttributes = encodeRaftAttributes(member);
  return isStarted(member) ? { attributes: encodeAttributes(member), raftAttributes } : { raftAttributes };
}

function encodeNode(path: string, tree: Tree): string {
  const isFile = typeof tree === "string";
  const children = isFile ? "null" : encodeChildren(path === "/" ? "" : path, tree);
  const value = goJsonString(isFile ? tree : "");
  return `{"Path":${goJsonString(path)},"CreatedIndex":1,"ModifiedIndex":1,"ExpireTime":"${neverExpires}","Value":${value},"Children":${children}}`;
}

function encodeChildren(parent: string, trees: Readonly<Record<string, Tree>>): string {
  const children = Object.entries(trees).map(
    ([name, tree]) => `${goJsonString(name)}:${encodeNode(`${parent}/${name}`, tree)}`,
  );
  return `{${children.join(",")}}`;
}
