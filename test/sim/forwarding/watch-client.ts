import { type ClientError, Status } from "../../../src/client/light/index.ts";
import { etcdserverpb, services } from "../../../src/wire/protobuf/index.ts";
import type { RawCall, SimulatedConnection } from "../proxies/connection.ts";
import { listEvents, type ModelWatcher, WatchModel } from "../proxies/watch-model.ts";
import type { World } from "../proxies/world.ts";
import { formatRequest, formatResponse } from "./format-messages.ts";
import type { ModelCluster } from "./model-cluster.ts";
import type { ClientProgram, Request } from "./program.ts";

const { Watch } = services["etcdserverpb.Watch"];
const { Put } = services["etcdserverpb.KV"];
const { WatchCancelRequest, WatchCreateRequest, WatchProgressRequest, WatchRequest } = etcdserverpb;
type Response = etcdserverpb.WatchResponse;

/** What a client saw. Times are since the start of the program. */
export interface Transcript {
  /** By what was awaited, such as "creation 2": when it became due, and when it came. */
  readonly waits: Map<string, { readonly dueMs: number; cameMs?: number }>;
  /** The reason for each creation: empty if it was accepted. */
  readonly rejections: string[];
  /** The watches that ended as compacted although they had missed nothing, with the time of the notice. */
  readonly needlessCompactions: { readonly nth: number; readonly atMs: number }[];
  ended?: { readonly atMs: number; readonly isInsideResponse: boolean };
}

interface Creation {
  readonly request: etcdserverpb.WatchCreateRequest;
  /** The header of the client's put before it. */
  readonly put: etcdserverpb.ResponseHeader | undefined;
  id?: bigint;
  watcher?: ModelWatcher;
  isCancelWanted?: boolean;
}

interface ClientDeps {
  readonly world: World;
  readonly cluster: ModelCluster;
  readonly connection: SimulatedConnection;
  readonly readTimeMs: () => number;
}

/** Runs one client's program on a watch stream. `WatchModel` checks its events. */
export class WatchClient {
  readonly transcript: Transcript = { waits: new Map(), rejections: [], needlessCompactions: [] };
  readonly model: WatchModel;
  readonly program: ClientProgram;
  isOpen = true;
  readonly #deps: ClientDeps;
  readonly #call: RawCall<etcdserverpb.WatchRequest>;
  readonly #creations: Creation[] = [];
  readonly #dueEvents: { readonly nth: number; readonly revision: number; readonly what: string }[] = [];
  /** For each wait for progress, the revision that ends it. */
  readonly #progressRevisions = new Map<string, number>();
  /** The size of its last response. A proxy may be inside the next one of a large response's fragments. */
  #lastBytes = 0;

  constructor(program: ClientProgram, deps: ClientDeps) {
    this.program = program;
    this.#deps = deps;
    this.model = new WatchModel(deps.world, deps.cluster, program.name);
    this.#call = deps.connection.call(Watch, [["token", program.user]], {
      onResponse: (response, bytes) => this.isOpen && this.#onResponse(response, bytes),
      onEnd: (error, { isInsideMessage }) => this.isOpen && this.#onEnd(error!, isInsideMessage),
    });
    if (program.readIntervalMs > 0) this.#readSlowly();
  }

  get unconfirmedCount(): number {
    return this.#creations.length - this.transcript.rejections.length;
  }

  get isWaiting(): boolean {
    return this.isOpen && this.transcript.waits.values().some(({ cameMs }) => cameMs === undefined);
  }

  async send(request: Request): Promise<void> {
    if (request.kind === "create") await this.#create(request);
    else if (request.kind === "cancel") this.#cancel(request.nth);
    else {
      const put = request.isAfterPut ? await this.#put() : undefined;
      const nth = this.#progressRevisions.size / 2;
      this.#progressRevisions.set(`progress ${nth}`, put?.revision ?? 0);
      this.#progressRevisions.set(`progress ${nth} from after the request`, this.#deps.cluster.appliedRevision);
      for (const what of [...this.#progressRevisions.keys()].slice(-2)) this.#expect(what);
      if (this.isOpen) this.#send({ progressRequest: WatchProgressRequest.create() });
    }
  }

  /** The cluster has a new revision. `label` names it on every route. */
  onWritten(revision: number, label: string): void {
    for (const [nth, { watcher, id, isCancelWanted }] of this.#creations.entries()) {
      if (!this.isOpen || isCancelWanted || watcher === undefined || this.model.watchers.get(id!) !== watcher) continue;
      if (revision < watcher.nextRevision || listEvents({ ...watcher, nextRevision: revision }, revision).length === 0)
        continue;
      this.#dueEvents.push({ nth, revision, what: `${label} at watch ${nth}` });
      this.#expect(`${label} at watch ${nth}`);
    }
  }

  close(): void {
    this.isOpen = false;
    this.#deps.connection.close();
  }

  async #create({ watch, start }: Request & { kind: "create" }): Promise<void> {
    const { cluster } = this.#deps;
    const put = start === "after a put" ? await this.#put() : undefined;
    const { revision, compactRevision } = cluster;
    const starts = {
      now: 0,
      "after a put": 0,
      oldest: Math.max(1, compactRevision),
      compacted: Math.max(1, compactRevision - 1),
    };
    const startRevision = BigInt(typeof start === "number" ? Math.max(1, revision + start) : starts[start]);
    const request = WatchCreateRequest.create({ ...watch, startRevision });
    this.#expect(`creation ${this.#creations.push({ request, put }) - 1}`);
    if (this.isOpen) this.#send({ createRequest: request });
  }

  /** @returns nothing if it fails */
  #put(): Promise<etcdserverpb.ResponseHeader | undefined> {
    return this.#deps.connection.unary(Put, Put.request.create({ key: Buffer.from("unwatched") })).then(
      ({ header }) => header,
      () => undefined,
    );
  }

  /** An unconfirmed watch is cancelled once it has an ID. */
  #cancel(nth: number): void {
    const creation = this.#creations[nth]!;
    creation.isCancelWanted = true;
    const watcher = this.model.watchers.get(creation.id ?? -1n);
    if (watcher === undefined || watcher.canceledMs !== undefined) return;
    watcher.canceledMs = this.#deps.readTimeMs();
    this.#forgetEvents(nth);
    this.#expect(`cancellation ${nth}`);
    this.#send({ cancelRequest: WatchCancelRequest.create({ watchId: creation.id! }) });
  }

  #send(fields: Partial<etcdserverpb.WatchRequest>): void {
    const request = WatchRequest.create(fields);
    this.#log(`-> ${formatRequest(request)}`);
    this.#call.send(request);
  }

  #onResponse(response: Response, bytes: number): void {
    const { watchId, header, created, canceled, events } = response;
    this.#log(`<- ${formatResponse(response)}`);
    const watcher = this.model.watchers.get(watchId);
    const nth = this.#creations.findIndex((creation) => creation.watcher === watcher);
    this.#lastBytes = bytes;
    this.model.checkOrder(response);
    if (created) this.#onCreated(response);
    else if (watchId === -1n) {
      for (const [what, revision] of this.#progressRevisions) if (header!.revision >= revision) this.#noteCame(what);
      // A proxy passes on the progress of etcd 3.4, which may overtake events. After a revert it goes back.
      const { hasOrderedProgress, isReverted } = this.#deps.cluster;
      if (hasOrderedProgress && !isReverted) this.model.onProgress(header!);
    } else if (watcher === undefined) this.#check(canceled, "responses are for open watches", `${watchId}`);
    else if (canceled) this.#onCanceled(nth, watcher, response);
    else if (events.length === 0) this.model.onProgress(header!, watcher);
    else {
      const hasPrevious = events.every(({ prevKv }) => prevKv !== undefined);
      this.#check(hasPrevious || !watcher.request.prevKv, "a watch gets the previous values", `${watchId}`);
      this.model.onEvents(watcher, response);
      for (const due of this.#dueEvents)
        if (due.nth === nth && due.revision < watcher.nextRevision) this.#noteCame(due.what);
    }
  }

  #onCreated(response: Response): void {
    const nth = this.transcript.rejections.push(response.cancelReason) - 1;
    const creation = this.#creations[nth]!;
    this.#noteCame(`creation ${nth}`);
    if (response.canceled) return;
    const { revision } = response.header!;
    const { cluster } = this.#deps;
    const { put } = creation;
    // A revert undoes the put.
    const isAfterPut = revision >= (put?.revision ?? 0) || cluster.isReverted;
    this.#check(isAfterPut, "a watch begins after its client's writes", `at ${revision}`);
    this.model.onCreated(creation.request, response, cluster.findHistory(revision));
    Object.assign(creation, { id: response.watchId, watcher: this.model.watchers.get(response.watchId) });
    if (creation.isCancelWanted) this.#cancel(nth);
  }

  #onCanceled(nth: number, watcher: ModelWatcher, { watchId, compactRevision }: Response): void {
    this.model.watchers.delete(watchId);
    this.model.fragments.length = 0;
    this.#forgetEvents(nth);
    this.#noteCame(`cancellation ${nth}`);
    if (compactRevision === 0) {
      this.#check(watcher.canceledMs !== undefined, "only its client cancels a watch", `${watchId}`);
      return;
    }
    const { world, cluster } = this.#deps;
    const isTrue = cluster.isReverted || compactRevision <= cluster.compactRevision;
    this.#check(isTrue, "a compaction notice has a compacted revision", `${compactRevision}`);
    world.count("watch compacted");
    // A member may not have begun a replay that finds no events.
    const isAtOldStart =
      watcher.nextRevision === Number(watcher.request.startRevision) && watcher.nextRevision < compactRevision;
    if (!isAtOldStart && !cluster.isReverted && listEvents(watcher, compactRevision - 1).length === 0)
      this.transcript.needlessCompactions.push({ nth, atMs: this.#deps.readTimeMs() });
  }

  #onEnd(error: ClientError, isInsideMessage: boolean): void {
    const isInsideResponse = isInsideMessage || this.model.fragments.length > 0 || this.#lastBytes > 1 << 20;
    this.#log(`<- end: ${error.message}`);
    this.isOpen = false;
    this.transcript.ended = { atMs: this.#deps.readTimeMs(), isInsideResponse };
    this.#check(error.code === Status.unavailable, "a stream ends with Unavailable", error.message);
  }

  #readSlowly(): void {
    for (const isPaused of [false, true]) this.#call.setPaused(isPaused);
    if (this.isOpen) this.#deps.world.loop.after(this.program.readIntervalMs, () => this.#readSlowly());
  }

  #expect(what: string): void {
    this.transcript.waits.set(what, { dueMs: this.#deps.readTimeMs() });
  }

  #noteCame(what: string): void {
    const wait = this.transcript.waits.get(what);
    if (wait !== undefined) wait.cameMs ??= this.#deps.readTimeMs();
  }

  #forgetEvents(nth: number): void {
    const { waits } = this.transcript;
    for (const due of this.#dueEvents)
      if (due.nth === nth && waits.get(due.what)?.cameMs === undefined) waits.delete(due.what);
  }

  #check(holds: boolean, rule: string, detail: string): void {
    this.#deps.world.check(holds, rule, `${this.program.name}: ${detail}`);
  }

  #log(line: string): void {
    this.#deps.world.trace.add(`${this.program.name} ${line}`);
  }
}
