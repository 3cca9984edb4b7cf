// The v2 store in the backend, in a bucket of its own:
//
//   n<path>               [createdIndex, modifiedIndex, expiration]         a directory
//                         [createdIndex, modifiedIndex, expiration, value]  a key
//   h<8 bytes: index>     an event of the history
//   s                     {"index":7,"counts":{..}}
//
// All values are JSON. The expiration is a string with Unix nanoseconds, or empty. Upstream etcd keeps the same in its
// raft snapshots only, and replays the log after them.
import type { Backend, BackendSnapshot } from "../backend/index.ts";
import type { Counts } from "./counts.ts";
import type { NodeView, V2Event } from "./event.ts";
import type { TreeNode } from "./tree.ts";

const bucket = "v2store";
const stateKey = Buffer.from("s");
const nodeMark = "n".charCodeAt(0);
const eventMark = "h".charCodeAt(0);

interface StoredState {
  readonly index: number;
  readonly counts: Partial<Counts>;
}

type StoredNode = readonly [createdIndex: number, modifiedIndex: number, expiration: string, value?: string];

/** Writes changes of the store to the backend. */
export class V2Persistence {
  readonly #backend: Pick<Backend, "put" | "delete">;

  constructor(backend: Pick<Backend, "put" | "delete">) {
    this.#backend = backend;
  }

  put(record: StoredRecord): void {
    if (record.kind === "node") this.putNode(record.path, record.fields);
    else if (record.kind === "event") this.putEvent(record.event);
    else this.putState(record.state);
  }

  putNode(path: string, { createdIndex, modifiedIndex, expiresNs, value }: StoredFields): void {
    const fields = [createdIndex, modifiedIndex, expiresNs?.toString() ?? ""];
    const stored = value === undefined ? fields : [...fields, value];
    this.#backend.put(bucket, nodeKey(path), Buffer.from(JSON.stringify(stored)));
  }

  deleteNode(path: string): void {
    this.#backend.delete(bucket, nodeKey(path));
  }

  putEvent(event: V2Event): void {
    const text = JSON.stringify(event, (_, value) => (typeof value === "bigint" ? value.toString() : value));
    this.#backend.put(bucket, eventKey(event.node.modifiedIndex), Buffer.from(text));
  }

  deleteEvent(event: V2Event): void {
    this.#backend.delete(bucket, eventKey(event.node.modifiedIndex));
  }

  putState(state: StoredState): void {
    this.#backend.put(bucket, stateKey, Buffer.from(JSON.stringify(state)));
  }
}

function nodeKey(path: string): Buffer {
  return Buffer.from(`n${path}`);
}

function eventKey(index: number): Buffer {
  const key = Buffer.alloc(9);
  key[0] = eventMark;
  key.writeBigUInt64BE(BigInt(index), 1);
  return key;
}

/** What is stored of a node. */
type StoredFields = Omit<TreeNode, "children" | "generation">;

/** What a record of the bucket contains. */
export type StoredRecord =
  | { readonly kind: "node"; readonly path: string; readonly fields: StoredFields }
  | { readonly kind: "event"; readonly event: V2Event }
  | { readonly kind: "state"; readonly state: StoredState };

/** The records in order: events by their indexes, then nodes, each after its parent, then the state. */
export async function* storedRecords(
  backend: Pick<BackendSnapshot, "entries">,
): AsyncGenerator<readonly StoredRecord[]> {
  for await (const chunk of backend.entries(bucket)) {
    yield chunk.map(({ key, value }) => decodeRecord(key, JSON.parse(value.toString())));
  }
}

/** Whether clients have written any v2 keys. */
export async function hasV2Keys(backend: Pick<BackendSnapshot, "entries">): Promise<boolean> {
  for await (const chunk of backend.entries(bucket)) {
    if (chunk.some(({ key }) => key[0] === nodeMark)) return true;
  }
  return false;
}

function decodeRecord(key: Buffer, json: unknown): StoredRecord {
  if (key[0] === eventMark) return { kind: "event", event: decodeEvent(json as StoredEvent) };
  if (key[0] !== nodeMark) return { kind: "state", state: json as StoredState };
  const [createdIndex, modifiedIndex, expiration, value] = json as StoredNode;
  const expiresNs = expiration === "" ? undefined : BigInt(expiration);
  const fields = { createdIndex, modifiedIndex, expiresNs, value };
  return { kind: "node", path: key.toString("utf8", 1), fields };
}

type StoredView = Omit<NodeView, "expiresNs"> & { readonly expiresNs?: string };
type StoredEvent = Omit<V2Event, "node" | "previous"> & { readonly node: StoredView; readonly previous?: StoredView };

function decodeEvent({ node, previous, ...rest }: StoredEvent): V2Event {
  return { ...rest, node: asView(node), previous: previous && asView(previous) };
}

function asView({ expiresNs, ...rest }: StoredView): NodeView {
  return { ...rest, expiresNs: expiresNs === undefined ? undefined : BigInt(expiresNs) };
}
