import type { etcdserverpb } from "../../wire/protobuf/index.ts";
import { type CountName, type Counts, newCounts } from "./counts.ts";
import { V2Error } from "./errors.ts";
import type { Action, V2Event } from "./event.ts";
import { Expirations } from "./expirations.ts";
import { V2History, type WatchFilter } from "./history.ts";
import { nodesPerTick } from "./limits.ts";
import { type ListingOptions, toNodeView } from "./listing.ts";
import { NodeSnapshot } from "./node-snapshot.ts";
import { childPath, cleanPath, keysRoot, splitPath } from "./paths.ts";
import type { StoredRecord, V2Persistence } from "./persistence.ts";
import { isNode, Tree, type TreeNode, walk } from "./tree.ts";
import { type V2Watcher, Watchers } from "./watchers.ts";

type Request = etcdserverpb.Request;

/** The result of a request. It is undefined for requests without a response, such as SYNC. */
export type V2Result = V2Event | NodeSnapshot | V2Error | undefined;

/** Work that may be interrupted at each yield. The tree has changed by then, but the backend may lag behind it. */
type Steps<Result> = Generator<undefined, Result, undefined>;

export interface V2StoreDeps {
  readonly stored: V2Persistence;
  /**
   * Limits the size of the values in the event history. It may differ between members, as only local watchers use it.
   */
  readonly historyBytesMax?: number | undefined;
  /** Returns the Unix time. Clock skew between members is harmless, because this only affects the TTLs shown. */
  nowNs(): bigint;
}

/** The TTL options of a request. */
interface Lifetime {
  readonly expiresNs: bigint | undefined;
  /** Only the TTL changes. */
  readonly isRefresh: boolean;
}

interface Change extends Lifetime {
  readonly value: string;
}

/** Times before this (2000-01-01) mean no expiration. */
const expiresNsMin = 946_684_800_000_000_000n;

/**
 * The v2 store: a tree of keys and directories, with its own index, which counts its writes. Every member applies the
 * same requests to it, in the order of the log.
 */
export class V2Store {
  readonly #stored: V2Persistence;
  readonly #nowNs: () => bigint;
  readonly #tree = new Tree();
  readonly #expirations = new Expirations();
  readonly #history: V2History;
  readonly #watchers = new Watchers();
  #counts: Counts = newCounts();
  #index = 0;

  constructor({ stored, nowNs, historyBytesMax }: V2StoreDeps) {
    this.#history = new V2History(historyBytesMax);
    this.#stored = stored;
    this.#nowNs = nowNs;
    const never = { createdIndex: 0, modifiedIndex: 0 };
    this.#tree.set(keysRoot, this.#tree.directory(never));
  }

  /** The index of the last write, which equals the number of writes. */
  get index(): number {
    return this.#index;
  }

  get counts(): Readonly<Counts> & { readonly watchers: number } {
    return { ...this.#counts, watchers: this.#watchers.size };
  }

  get history(): readonly V2Event[] {
    return this.#history.events;
  }

  /** The Unix time at which the next node expires, or undefined if no node has a TTL. */
  get nextExpirationNs(): bigint | undefined {
    return this.#expirations.first?.atNs;
  }

  /** Restores a record from the backend. Parents must come first. */
  restore(record: StoredRecord): void {
    switch (record.kind) {
      case "node": {
        const { path, fields } = record;
        const isKey = fields.value !== undefined;
        const node = isKey ? keyNode(fields) : this.#tree.directory(fields);
        this.#tree.set(path, node);
        if (fields.expiresNs !== undefined) this.#expirations.set(path, fields.expiresNs);
        return;
      }
      case "event":
        this.#history.load(record.event);
        return;
      case "state":
        this.#index = record.state.index;
        this.#counts = newCounts(record.state.counts);
    }
  }

  /** Restores the given records and writes them to the backend. This store must be empty. */
  adopt(records: Iterable<StoredRecord>): void {
    for (const record of records) {
      this.restore(record);
      this.#stored.put(record);
    }
  }

  /** The root directory. It does not contain member attributes. */
  get root(): TreeNode {
    return this.#tree.get("/")!;
  }

  // Reading

  /** @throws {V2Error} */
  read(path: string, options: Pick<ListingOptions, "isRecursive" | "isSorted">): NodeSnapshot {
    const node = this.#counted("gets", () => this.#find(path));
    const nowNs = this.#nowNs();
    const freeze = (): void => this.#tree.freeze();
    return new NodeSnapshot({ path, node, index: this.#index, freeze }, { ...options, nowNs });
  }

  /** The value of a key, for the server's own use. It does not count in the statistics. */
  peek(path: string): string | undefined {
    return this.#tree.get(path)?.value;
  }

  /**
   * Adds a watcher. One that starts in the past first receives what it missed: one event, or all if it is a stream.
   * @throws {V2Error} eventIndexCleared
   */
  watch(watcher: V2Watcher): void {
    let since = watcher.since;
    try {
      for (let past = this.#past(watcher, since); past !== undefined;) {
        watcher.onEvent(past);
        if (!watcher.isStream) return;
        since = past.node.modifiedIndex + 1;
        past = this.#past(watcher, since);
      }
    } catch (error) {
      if (error instanceof V2Error) throw new V2Error(error.kind, error.subject, this.#index);
      throw error;
    }
    this.#watchers.add(watcher);
  }

  #past(interest: WatchFilter, since: number): V2Event | undefined {
    const { path, isRecursive } = interest;
    return this.#history.find({ path, isRecursive, since });
  }

  unwatch(watcher: V2Watcher): void {
    this.#watchers.delete(watcher);
  }

  /** Takes over the watchers of a store that this one replaces. */
  replace(old: V2Store): void {
    for (const watcher of [...old.#watchers.all()]) {
      old.#watchers.delete(watcher);
      watcher.since = Math.max(watcher.since, old.#index + 1);
      try {
        this.watch(watcher);
      } catch {
        watcher.lost();
      }
    }
  }

  // Writing

  /** Applies a request from the log. Client errors are returned, not thrown. */
  *apply(request: Request, clusterVersion: string | undefined): Steps<V2Result> {
    try {
      return yield* this.#apply(request, clusterVersion);
    } catch (error) {
      if (error instanceof V2Error) return error;
      throw error;
    } finally {
      if (request.method !== "QGET") {
        this.#stored.putState({ index: this.#index, counts: this.#counts });
      }
    }
  }

  /** Like `apply`, but synchronous, for a store that is not in use yet. */
  applyAtOnce(request: Request, clusterVersion: string | undefined): void {
    const steps = this.apply(request, clusterVersion);
    while (!steps.next().done);
  }

  *#apply(request: Request, clusterVersion: string | undefined): Steps<V2Result> {
    const path = cleanPath(request.path);
    switch (request.method) {
      case "POST":
        return this.#create(path, request, true);
      case "PUT":
        return this.#put(path, request, clusterVersion);
      case "DELETE":
        return yield* isCompared(request) ? this.#compareAndDelete(path, request) : this.#delete(path, request);
      case "SYNC":
        return yield* this.#expire(request.time);
      case "QGET":
        return this.read(path, { isRecursive: request.recursive, isSorted: request.sorted });
      default:
        throw new V2Error("raftInternal", "etcdserver: unknown method");
    }
  }

  #put(path: string, request: Request, clusterVersion: string | undefined): V2Event {
    const { prevExist } = request;
    if (prevExist === false) return this.#create(path, request, false);
    if (isCompared(request)) return this.#compareAndSwap(path, request);
    if (prevExist === true) return this.#update(path, toChange(request), clusterVersion);
    return this.#set(path, request);
  }

  #create(path: string, request: Request, isInOrder: boolean): V2Event {
    const name = String(this.#index + 1).padStart(20, "0");
    const place = isInOrder ? childPath(path, name) : path;
    const event = this.#counted("create", () =>
      this.#place("create", place, { ...toChange(request), isDirectory: request.dir }),
    );
    this.#publish(event);
    return event;
  }

  #set(path: string, request: Request): V2Event {
    const change = toChange(request);
    const event = this.#counted("sets", () => {
      const found = this.#tree.find(path);
      if (!isNode(found) && (found.isKey || change.isRefresh)) this.#find(path);
      const old = isNode(found) ? found : undefined;
      const value = change.isRefresh ? (old?.value ?? "") : change.value;
      return this.#place("set", path, { ...change, value, isDirectory: request.dir });
    });
    this.#publish(event);
    return event;
  }

  /** Creates a node. "set" may replace an existing key. */
  #place(
    action: "create" | "set",
    path: string,
    { value, isDirectory, expiresNs, isRefresh }: Change & { readonly isDirectory: boolean },
  ): V2Event {
    this.#rejectRoots(path);
    const index = this.#index + 1;
    const old = this.#createParents(action, path, index);
    const isLasting = expiresNs === undefined || expiresNs < expiresNsMin;
    const fields = {
      createdIndex: index,
      modifiedIndex: index,
      expiresNs: isLasting ? undefined : expiresNs,
      value: isDirectory ? undefined : value,
    };
    const node = isDirectory ? this.#tree.directory(fields) : keyNode(fields);
    this.#putNode(path, node);
    this.#index = index;
    const nowNs = this.#nowNs();
    const previous = old && toNodeView(path, old, nowNs);
    return { action, node: toNodeView(path, node, nowNs), previous, isRefresh };
  }

  /** Creates the parent directories. Returns the key that is to be replaced. */
  #createParents(action: "create" | "set", path: string, index: number): TreeNode | undefined {
    const parts = splitPath(path);
    parts.pop();
    let above = "/";
    for (const part of parts) {
      above = childPath(above, part);
      const found = this.#tree.get(above);
      if (found === undefined) {
        this.#putNode(above, this.#tree.directory({ createdIndex: index, modifiedIndex: index }));
      } else if (found.children === undefined) {
        this.#counts.setsFail++;
        throw this.#error("notDirectory", above);
      }
    }
    const old = this.#tree.get(path);
    if (old === undefined) return undefined;
    if (action === "create") throw this.#error("keyExists", path);
    if (old.children !== undefined) throw this.#error("notFile", path);
    return old;
  }

  #update(path: string, change: Change, clusterVersion: string | undefined): V2Event {
    this.#rejectRoots(path, "updateSuccess");
    // Only the lookup can count as a failure, because upstream's statistics count the errors below as successes.
    const old = this.#counted("update", () => this.#find(path));
    if (old.children !== undefined) {
      if (change.value !== "") throw this.#error("notFile", path);
      // 3.5 members reject a new TTL for a directory.
      if (clusterVersion?.startsWith("3.5.")) {
        throw new V2Error("raftInternal", `nodePath ${path} : Not a file ()`);
      }
    }
    const event = this.#change("update", path, { old, change });
    this.#publish(event);
    return event;
  }

  #compareAndSwap(path: string, request: Request): V2Event {
    this.#rejectRoots(path, "compareAndSwapSuccess");
    const event = this.#counted("compareAndSwap", () => {
      const old = this.#find(path);
      if (old.children !== undefined) throw this.#error("notFile", path);
      this.#compare(old, request);
      return this.#change("compareAndSwap", path, { old, change: toChange(request) });
    });
    this.#publish(event);
    return event;
  }

  /** Updates a node's value and TTL. */
  #change(
    action: "update" | "compareAndSwap",
    path: string,
    { old, change }: { readonly old: TreeNode; readonly change: Change },
  ): V2Event {
    const nowNs = this.#nowNs();
    const previous = toNodeView(path, old, nowNs);
    const { expiresNs, isRefresh } = change;
    this.#index++;
    const isDirectory = old.children !== undefined;
    const value = isRefresh ? old.value : change.value;
    // An update does not change the stored `modifiedIndex` of a directory.
    const changed = isDirectory ? {} : { value, modifiedIndex: this.#index };
    const node = { ...old, ...changed, expiresNs };
    this.#putNode(path, node);
    const view = { ...toNodeView(path, node, nowNs), modifiedIndex: this.#index };
    return { action, node: view, previous, isRefresh };
  }

  *#delete(path: string, { dir, recursive }: Request): Steps<V2Event> {
    this.#rejectRoots(path, "deleteSuccess");
    const { node, event } = this.#counted("delete", () => {
      const found = this.#find(path);
      if (found.children !== undefined) {
        if (!dir && !recursive) throw this.#error("notFile", path);
        if (found.children.size > 0 && !recursive) throw this.#error("directoryNotEmpty", path);
      }
      return { node: found, event: this.#removeNode("delete", path, found) };
    });
    yield* this.#deleteStored(path, node);
    return event;
  }

  *#compareAndDelete(path: string, request: Request): Steps<V2Event> {
    const node = this.#counted("compareAndDelete", () => this.#find(path));
    if (node.children !== undefined) throw this.#error("notFile", path);
    this.#compare(node, request);
    const event = this.#removeNode("compareAndDelete", path, node);
    yield* this.#deleteStored(path, node);
    return event;
  }

  *#expire(untilNs: bigint): Steps<undefined> {
    for (let next = this.#expirations.first; next !== undefined; next = this.#expirations.first) {
      if (next.atNs > untilNs) return undefined;
      const { path } = next;
      const node = this.#tree.get(path)!;
      this.#counts.expireCount++;
      this.#removeNode("expire", path, node);
      yield* this.#deleteStored(path, node);
      if (this.#counts.expireCount % nodesPerTick === 0) yield;
    }
    return undefined;
  }

  /** Removes a node and its descendants from the tree, and notifies watchers. */
  #removeNode(action: Action, path: string, node: TreeNode): V2Event {
    const previous = toNodeView(path, node, this.#nowNs());
    this.#index++;
    const { createdIndex } = node;
    const isDirectory = node.children !== undefined;
    const view = { key: path, isDirectory, modifiedIndex: this.#index, createdIndex };
    const event = { action, node: view, previous };
    this.#watchers.notifyRemoved(event, (below) => this.#tree.get(below) !== undefined);
    this.#tree.delete(path);
    this.#publish(event);
    return event;
  }

  /** Deletes a removed node and its descendants from the backend. */
  *#deleteStored(path: string, node: TreeNode): Steps<void> {
    let nodes = 0;
    for (const [gone, { expiresNs }] of walk(path, node)) {
      this.#stored.deleteNode(gone);
      if (expiresNs !== undefined) this.#expirations.delete(gone);
      if (++nodes % nodesPerTick === 0) yield;
    }
  }

  /**
   * Advances the index for a change to the members or the cluster version, because upstream members keep those in the
   * v2 store. It also adds an event, because the history must have one for each index.
   */
  countClusterWrite(action: keyof typeof clusterWrites, path: string): void {
    this.#index++;
    this.#counts[clusterWrites[action]]++;
    const view = { key: path, modifiedIndex: this.#index, createdIndex: this.#index };
    this.#publish({ action, node: view });
    this.#stored.putState({ index: this.#index, counts: this.#counts });
  }

  #putNode(path: string, node: TreeNode): void {
    this.#tree.set(path, node);
    this.#expirations.set(path, node.expiresNs);
    this.#stored.putNode(path, node);
  }

  #publish(event: V2Event): void {
    this.#stored.putEvent(event);
    for (const outdated of this.#history.add(event)) this.#stored.deleteEvent(outdated);
    if (!event.isRefresh) this.#watchers.notify(event);
  }

  // Checks

  #error(kind: V2Error["kind"], subject: string): V2Error {
    return new V2Error(kind, subject, this.#index);
  }

  #find(path: string): TreeNode {
    const found = this.#tree.find(path);
    if (isNode(found)) return found;
    throw this.#error(found.isKey ? "notDirectory" : "keyNotFound", found.path);
  }

  /** @param counted - the success counter to increment on rejection, to match upstream's statistics */
  #rejectRoots(path: string, counted?: CountName): void {
    if (path !== "/" && path !== "/0" && path !== keysRoot) return;
    if (counted !== undefined) this.#counts[counted]++;
    throw this.#error("rootReadOnly", "/");
  }

  #compare({ value, modifiedIndex }: TreeNode, { prevValue, prevIndex }: Request): void {
    const isOtherValue = prevValue !== "" && prevValue !== value;
    const isOtherIndex = prevIndex !== 0n && prevIndex !== BigInt(modifiedIndex);
    if (!isOtherValue && !isOtherIndex) return;
    const differences = [
      ...(isOtherValue ? [`[${prevValue} != ${value}]`] : []),
      ...(isOtherIndex ? [`[${prevIndex} != ${modifiedIndex}]`] : []),
    ];
    throw this.#error("compareFailed", differences.join(" "));
  }

  #counted<Result>(
    what: "gets" | "sets" | "delete" | "update" | "create" | "compareAndSwap" | "compareAndDelete",
    work: () => Result,
  ): Result {
    this.#counts[`${what}Fail`]++;
    const result = work();
    this.#counts[`${what}Fail`]--;
    this.#counts[`${what}Success`]++;
    return result;
  }
}

const clusterWrites = {
  create: "createSuccess",
  set: "setsSuccess",
  update: "updateSuccess",
  delete: "deleteSuccess",
} as const satisfies Partial<Record<Action, CountName>>;

function keyNode(fields: Pick<TreeNode, "createdIndex" | "modifiedIndex" | "expiresNs" | "value">): TreeNode {
  const { createdIndex, modifiedIndex, expiresNs, value } = fields;
  return { createdIndex, modifiedIndex, expiresNs, value, children: undefined, generation: 0 };
}

function isCompared({ prevIndex, prevValue }: Request): boolean {
  return prevIndex !== 0n || prevValue !== "";
}

function toChange({ val, expiration, refresh }: Request): Change {
  const expiresNs = expiration === 0n ? undefined : expiration;
  return { value: val, expiresNs, isRefresh: refresh === true };
}
