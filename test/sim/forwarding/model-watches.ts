import type { BidiCall } from "../../../src/wire/grpc/index.ts";
import { etcdserverpb, mvccpb } from "../../../src/wire/protobuf/index.ts";
import type { Change } from "../../support/history/records.ts";
import type { Cause } from "../proxies/exceptions.ts";
import { listEvents } from "../proxies/watch-model.ts";
import { formatRequest, formatResponse } from "./format-messages.ts";

const { WatchResponse } = etcdserverpb;
type CreateRequest = etcdserverpb.WatchCreateRequest;
type Response = etcdserverpb.WatchResponse;

/** As in upstream etcd, a watcher that is behind gets a limited batch at each interval. */
const replay = { intervalMs: 100, revisionsMax: 5 };
const notifyIntervalMs = 1_000;
const fragmentBytes = 300_000;
/** Such a response occupies a link for 50 ms. */
const heavyBytes = 50_000;

/** What a watch stream needs of its member. */
export interface WatchSource {
  readonly history: readonly (readonly Change[] | undefined)[];
  readonly revision: number;
  readonly compactRevision: number;
  /** Without this, a progress response overtakes events, as in etcd 3.4.23. */
  readonly hasOrderedProgress: boolean;
  header(): etcdserverpb.ResponseHeader;
  log(line: string): void;
  after(delayMs: number, run: () => void): void;
  /** Counts the request. @returns why it is rejected */
  admit(request: Partial<etcdserverpb.WatchRequest>): string | undefined;
  record(cause: Cause): void;
}

interface Watcher {
  readonly request: CreateRequest;
  nextRevision: number;
  isSynced: boolean;
  isQuiet: boolean;
}

/** One watch stream at a model of an upstream member. */
export class ModelWatches {
  readonly watchers = new Map<bigint, Watcher>();
  readonly #call: BidiCall<etcdserverpb.WatchRequest, Response>;
  readonly #source: WatchSource;
  #nextId = 0n;
  #isFull = false;
  #isReplayDue = false;
  #isNotifyDue = false;

  constructor(call: BidiCall<etcdserverpb.WatchRequest, Response>, source: WatchSource) {
    this.#call = call;
    this.#source = source;
    call.sendHead();
    call.onMessage((request) => this.#serve(request));
    call.onDrain(() => (this.#isFull = false));
    call.onEnd(() => {});
    call.onOver(() => this.watchers.clear());
  }

  /** The member has applied another revision. */
  onApplied(): void {
    for (const [id, watcher] of this.watchers) if (watcher.isSynced) this.#advance(id, watcher);
  }

  #serve(request: etcdserverpb.WatchRequest): void {
    const { createRequest, cancelRequest } = request;
    const { revision, hasOrderedProgress } = this.#source;
    this.#source.log(`<- ${formatRequest(request)}`);
    const cancelReason = this.#source.admit(request);
    if (cancelReason !== undefined) this.#send({ watchId: -1n, created: true, canceled: true, cancelReason });
    else if (createRequest !== undefined) {
      const nextRevision = Number(createRequest.startRevision) || revision + 1;
      const watchId = this.#nextId++;
      this.watchers.set(watchId, {
        request: createRequest,
        nextRevision,
        isSynced: nextRevision > revision,
        isQuiet: true,
      });
      this.#send({ watchId, created: true });
      if (nextRevision <= revision) this.#replayLater();
      if (createRequest.progressNotify) this.#notifyLater();
    } else if (cancelRequest !== undefined) {
      if (this.watchers.delete(cancelRequest.watchId)) this.#send({ watchId: cancelRequest.watchId, canceled: true });
    } else {
      const watchers = [...this.watchers.values()];
      const isEarly = watchers.some((one) => one.request.startRevision > revision);
      // etcd 3.4 responds nevertheless, but a proxy withholds that response as later releases do.
      if (isEarly) this.#source.record("progress withheld");
      if (!hasOrderedProgress || (!isEarly && watchers.every(({ isSynced }) => isSynced))) this.#send({ watchId: -1n });
    }
  }

  #advance(watchId: bigint, watcher: Watcher): void {
    const { history, revision, compactRevision } = this.#source;
    const { request, nextRevision } = watcher;
    if (nextRevision < compactRevision && !watcher.isSynced) {
      this.watchers.delete(watchId);
      this.#send({ watchId, canceled: true, compactRevision });
      return;
    }
    const all = listEvents({ request, history, nextRevision }, revision);
    const revisions = [...new Set(all.map((event) => event.revision))];
    const limit = this.#isFull ? 0 : replay.revisionsMax;
    watcher.isSynced = revisions.length <= limit;
    watcher.nextRevision = Math.max(nextRevision, revisions[limit] ?? revision + 1);
    if (!watcher.isSynced) this.#replayLater();
    let part: mvccpb.Event[] = [];
    for (const { revision: modRevision, key, value } of all.filter((event) => event.revision < watcher.nextRevision)) {
      if (request.fragment && part.reduce((sum, { kv }) => sum + kv!.value.length, 0) > fragmentBytes) {
        this.#send({ watchId, events: part, fragment: true });
        part = [];
      }
      const kv = mvccpb.KeyValue.create({
        key: Buffer.from(key),
        modRevision,
        value: Buffer.from(value ?? "", "latin1"),
      });
      const type = value === undefined ? mvccpb.EventType.DELETE : mvccpb.EventType.PUT;
      part.push(
        mvccpb.Event.create({ type, kv, prevKv: request.prevKv ? mvccpb.KeyValue.create({ key: kv.key }) : undefined }),
      );
      watcher.isQuiet = false;
    }
    if (part.length > 0) this.#send({ watchId, events: part });
  }

  #replayLater(): void {
    if (this.#isReplayDue) return;
    this.#isReplayDue = true;
    this.#source.after(replay.intervalMs, () => {
      this.#isReplayDue = false;
      for (const [id, watcher] of this.watchers) if (!watcher.isSynced) this.#advance(id, watcher);
    });
  }

  #notifyLater(): void {
    if (this.#isNotifyDue) return;
    this.#isNotifyDue = true;
    this.#source.after(notifyIntervalMs, () => {
      this.#isNotifyDue = false;
      for (const [watchId, watcher] of this.watchers) {
        if (!watcher.request.progressNotify) continue;
        const hasStarted = watcher.request.startRevision <= this.#source.revision;
        if (watcher.isQuiet && watcher.isSynced && hasStarted) this.#send({ watchId });
        watcher.isQuiet = true;
        this.#notifyLater();
      }
    });
  }

  #send(fields: Partial<Response>): void {
    const response = WatchResponse.create({ header: this.#source.header(), ...fields });
    this.#source.log(`-> ${formatResponse(response)}`);
    if (WatchResponse.size(response) > heavyBytes) this.#source.record("heavy stream");
    if (!this.#call.send(response)) this.#isFull = true;
  }
}
