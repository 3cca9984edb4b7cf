// The v2 store as upstream members up to 3.5 have it in raft snapshots:
//
//   {"Root":{"Path":"/","CreatedIndex":0,"ModifiedIndex":0,"ExpireTime":"0001-01-01T00:00:00Z",
//      "Value":"","Children":{..}},
//    "WatcherHub":{"EventHistory":{"Queue":{"Events":[..],"Size":3,"Front":0,"Back":3,"Capacity":1000},
//      "StartIndex":1,"LastIndex":3}},
//    "CurrentIndex":3,"Stats":{"getsSuccess":0,..},"CurrentVersion":2}
//
// `Children` is null for a key. The node /0 holds member attributes. It is built from, and restored to, the membership.
import type { Counts } from "./counts.ts";
import { encodeJsonString, eventJson, formatTime, type NodeView, parseTime, type V2Event } from "./event.ts";
import { historyEvents } from "./limits.ts";
import { childPath, keysRoot } from "./paths.ts";
import type { StoredRecord } from "./persistence.ts";
import type { V2Store } from "./store.ts";
import type { TreeNode } from "./tree.ts";

const never = "0001-01-01T00:00:00Z";

/**
 * Yields the store's JSON in pieces.
 * @param clusterNode - the JSON of the node /0
 */
export function* snapshotJson(store: V2Store, clusterNode: string): Generator<string> {
  const { history, index, counts } = store;
  yield '{"Root":';
  yield* nodeJson("/", store.root, `"0":${clusterNode}`);
  yield ',"WatcherHub":{"EventHistory":{"Queue":{"Events":[';
  for (let place = 0; place < historyEvents; place++) {
    const event = history[place];
    yield `${place > 0 ? "," : ""}${event === undefined ? "null" : historyJson(event)}`;
  }
  const size = history.length;
  const places = `"Size":${size},"Front":0,"Back":${size % historyEvents},"Capacity":${historyEvents}`;
  const first = history[0]?.node.modifiedIndex ?? 0;
  const last = history.at(-1)?.node.modifiedIndex ?? 0;
  yield `],${places}},"StartIndex":${first},"LastIndex":${last}}}`;
  yield `,"CurrentIndex":${index},"Stats":${JSON.stringify(counts)},"CurrentVersion":2}`;
}

function historyJson(event: V2Event): string {
  const json = eventJson(event, "");
  return event.isRefresh ? `${json.slice(0, -1)},"refresh":true}` : json;
}

interface Open {
  readonly path: string;
  readonly children: Iterator<readonly [string, TreeNode]>;
  separator: string;
}

/**
 * Encodes a tree with an explicit stack, because it may be too deep for recursion.
 * @param first - the JSON of additional children of the top node, which are not stored in the tree
 */
function* nodeJson(top: string, root: TreeNode, first: string): Generator<string> {
  const stack: Open[] = [{ path: top, children: root.children!.entries(), separator: "," }];
  yield `${beginJson(top, root)}${first}`;
  for (let open = stack.at(-1); open !== undefined; open = stack.at(-1)) {
    const { done, value } = open.children.next();
    if (done) {
      stack.pop();
      yield "}}";
      continue;
    }
    const [name, node] = value;
    const path = childPath(open.path, name);
    yield `${open.separator}${encodeJsonString(name)}:${beginJson(path, node)}`;
    open.separator = ",";
    if (node.children === undefined) yield "null}";
    else stack.push({ path, children: node.children.entries(), separator: "" });
  }
}

function beginJson(path: string, node: TreeNode): string {
  const { createdIndex, modifiedIndex, expiresNs, value = "", children } = node;
  const expires = expiresNs === undefined ? never : formatTime(expiresNs);
  const indexes = `"CreatedIndex":${createdIndex},"ModifiedIndex":${modifiedIndex}`;
  const rest = `"ExpireTime":"${expires}","Value":${encodeJsonString(value)},"Children":`;
  return `{"Path":${encodeJsonString(path)},${indexes},${rest}${children === undefined ? "" : "{"}`;
}

// Reading

interface StateJson {
  readonly Root: NodeJson;
  readonly WatcherHub?: {
    readonly EventHistory?: { readonly Queue?: { readonly Events?: readonly (EventJson | null)[] } };
  };
  readonly CurrentIndex?: number;
  readonly Stats?: Partial<Counts>;
}

interface NodeJson {
  readonly CreatedIndex: number;
  readonly ModifiedIndex: number;
  readonly ExpireTime: string;
  readonly Value: string;
  readonly Children: Readonly<Record<string, NodeJson>> | null;
}

interface EventJson {
  readonly action: V2Event["action"];
  readonly node: ViewJson;
  readonly prevNode?: ViewJson;
  readonly refresh?: boolean;
}

interface ViewJson {
  readonly key?: string;
  readonly value?: string;
  readonly dir?: boolean;
  readonly expiration?: string;
  readonly ttl?: number;
  readonly modifiedIndex?: number;
  readonly createdIndex?: number;
}

/**
 * Converts the v2 state of a raft snapshot to backend records, leaving out /0.
 * @throws {SyntaxError | TypeError}
 */
export function* parseV2Records(state: Buffer): Generator<StoredRecord> {
  const json = JSON.parse(state.toString()) as StateJson;
  const events = json.WatcherHub?.EventHistory?.Queue?.Events ?? [];
  const known = events.flatMap((event) => (event === null ? [] : [parseEvent(event)]));
  known.sort((a, b) => a.node.modifiedIndex - b.node.modifiedIndex);
  for (const event of known) yield { kind: "event", event };
  const waiting: (readonly [string, NodeJson])[] = Object.entries(json.Root.Children ?? {})
    .filter(([name]) => name !== "0")
    .map(([name, node]) => [`/${name}`, node]);
  for (let next = waiting.pop(); next !== undefined; next = waiting.pop()) {
    const [path, node] = next;
    if (path !== keysRoot) yield { kind: "node", path, fields: parseFields(node) };
    for (const [name, child] of Object.entries(node.Children ?? {})) {
      waiting.push([childPath(path, name), child]);
    }
  }
  yield { kind: "state", state: { index: json.CurrentIndex ?? 0, counts: json.Stats ?? {} } };
}

/**
 * Returns the store index, which is the number of writes, from the v2 state of a raft snapshot.
 * @throws {SyntaxError}
 */
export function parseV2Index(state: Buffer): number {
  return (JSON.parse(state.toString()) as StateJson).CurrentIndex ?? 0;
}

function parseFields(node: NodeJson): Extract<StoredRecord, { kind: "node" }>["fields"] {
  return {
    createdIndex: node.CreatedIndex,
    modifiedIndex: node.ModifiedIndex,
    expiresNs: parseTime(node.ExpireTime),
    value: node.Children === null ? node.Value : undefined,
  };
}

function parseEvent({ action, node, prevNode, refresh }: EventJson): V2Event {
  const previous = prevNode && parseView(prevNode);
  return { action, node: parseView(node), previous, isRefresh: refresh === true };
}

function parseView(view: ViewJson): NodeView {
  return {
    key: view.key ?? "",
    value: view.value,
    isDirectory: view.dir === true,
    expiresNs: view.expiration === undefined ? undefined : parseTime(view.expiration),
    ttlSeconds: view.ttl,
    modifiedIndex: view.modifiedIndex ?? 0,
    createdIndex: view.createdIndex ?? 0,
  };
}
