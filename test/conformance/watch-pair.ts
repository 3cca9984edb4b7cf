// One watch stream to each server. Watchers are created on both, and each must receive the same.
//
// Upstream etcd updates watchers that start in the past every 100 ms, so their events may be grouped differently, but
// come in the same order; watchers that start now or later get one response for each revision.
import assert from "node:assert/strict";
import { etcdserverpb, services } from "../../src/wire/protobuf/index.ts";
import type { GrpcClient, GrpcResult, GrpcStream } from "../support/grpc-client.ts";
import { type PlainMessage, plainOf } from "../support/plain-message.ts";
import { upstreamMinor } from "../support/upstream.ts";
import type { Lockstep } from "./lockstep.ts";

const { Watch } = services["etcdserverpb.Watch"];
const { DeleteRange } = services["etcdserverpb.KV"];
const { FilterType, WatchRequest } = etcdserverpb;

/** Nothing else uses this key and this ID. */
const sentinelKey = Buffer.from("sentinel");
const sentinelId = 1_000_000n;

interface Watcher {
  readonly id: string;
  readonly request: etcdserverpb.WatchCreateRequest;
  /** It starts in the past, and may not have caught up yet. */
  isBehind: boolean;
  readonly startedBehind: boolean;
}

class WatchSide {
  readonly #stream: GrpcStream<etcdserverpb.WatchRequest, etcdserverpb.WatchResponse>;
  /** By watch ID, everything except the awaited responses. */
  readonly #received = new Map<string, PlainMessage[]>();

  constructor(client: GrpcClient) {
    this.#stream = client.stream(Watch);
  }

  send(request: etcdserverpb.WatchRequest): void {
    this.#stream.send(request);
  }

  /** Reads until the awaited response arrives, and keeps that one too. */
  async until(isAwaited: (response: PlainMessage) => boolean): Promise<GrpcResult> {
    for (;;) {
      const response = await this.#stream.next();
      if (!("message" in response)) return response;
      const id = String(response.message.watch_id ?? 0);
      const received = this.#received.get(id) ?? [];
      received.push(response.message);
      this.#received.set(id, received);
      if (isAwaited(response.message)) return response;
    }
  }

  received(id: string): readonly PlainMessage[] {
    return this.#received.get(id) ?? [];
  }

  forget(id: string): void {
    this.#received.delete(id);
  }

  close(): void {
    this.#stream.close();
  }
}

function eventsOf(response: PlainMessage): readonly PlainMessage[] {
  return (response.events ?? []) as readonly PlainMessage[];
}

function revisionOf(event: PlainMessage): number {
  return Number((event.kv as PlainMessage).mod_revision);
}

/** Whether this shows that the watcher has received everything up to the revision: an event, or its end. */
function reaches(id: string, revision: number): (response: PlainMessage) => boolean {
  return (response) =>
    String(response.watch_id ?? 0) === id &&
    (response.canceled === true || eventsOf(response).some((e) => revisionOf(e) >= revision));
}

function seesSentinel({ key, rangeEnd, filters, startRevision }: etcdserverpb.WatchCreateRequest, revision: number) {
  if (filters.includes(FilterType.NOPUT) || startRevision < 0n || startRevision > BigInt(revision)) return false;
  if (rangeEnd.length === 0) return key.equals(sentinelKey);
  const isOpenEnded = rangeEnd.equals(Buffer.from([0]));
  return key.compare(sentinelKey) <= 0 && (isOpenEnded || rangeEnd.compare(sentinelKey) > 0);
}

export class WatchPair {
  readonly #lockstep: Lockstep;
  /** In the order of the lockstep's clients. */
  readonly #sides: readonly WatchSide[];
  readonly #watchers: Watcher[] = [];
  #hasCompactedWatcher = false;

  private constructor(lockstep: Lockstep) {
    this.#lockstep = lockstep;
    this.#sides = lockstep.clients.map((client) => new WatchSide(client));
  }

  static async open(lockstep: Lockstep): Promise<WatchPair> {
    const pair = new WatchPair(lockstep);
    await pair.create({ key: sentinelKey, watchId: sentinelId });
    return pair;
  }

  async create(fields: Partial<etcdserverpb.WatchCreateRequest>): Promise<void> {
    const request = this.#makeObservable(etcdserverpb.WatchCreateRequest.create(fields));
    this.#lockstep.note("Watch create", plainOf(etcdserverpb.WatchCreateRequest, request));
    const { startRevision } = request;
    const isBehind = startRevision > 0n && startRevision <= BigInt(this.#lockstep.deps.revision);
    const response = await this.#exchange(
      WatchRequest.create({ createRequest: request }),
      (response) => response.created === true,
    );
    if (response.canceled === true) return;
    const id = String(response.watch_id ?? 0);
    const watcher: Watcher = { id, request, isBehind, startedBehind: isBehind };
    this.#watchers.push(watcher);
    // Upstream etcd notices within 100 ms.
    const isCompacted = isBehind && startRevision < BigInt(this.#lockstep.deps.compacted);
    if (isCompacted) await this.#catchUp(watcher);
  }

  /** If a watcher filters out all events, nothing shows whether it has caught up: it starts now. */
  #makeObservable(request: etcdserverpb.WatchCreateRequest): etcdserverpb.WatchCreateRequest {
    if (request.filters.length < 2) return request;
    return etcdserverpb.WatchCreateRequest.create({ ...request, startRevision: 0n });
  }

  /** Ends one of the watchers, if there are any, after all events so far. */
  async cancel(choice: number): Promise<void> {
    await this.settle();
    const open = this.#watchers.filter(({ id }) => id !== String(sentinelId));
    const watcher = open[choice % Math.max(1, open.length)];
    if (watcher !== undefined) await this.#end(watcher);
  }

  async progress(): Promise<void> {
    // See the known differences. Transcripts are of 3.7, whichever version is installed.
    const isRecent = this.#lockstep.transcript !== undefined || upstreamMinor() > 4;
    if (this.#hasCompactedWatcher && isRecent) return;
    // Servers respond once the start revision of every watcher exists. Each round writes one.
    const starts = this.#watchers.map(({ request }) => Number(request.startRevision));
    do await this.settle();
    while (this.#lockstep.deps.revision < Math.max(...starts));
    this.#lockstep.note("Watch progress", {});
    await this.#exchange(
      WatchRequest.create({ progressRequest: etcdserverpb.WatchProgressRequest.create() }),
      (response) => response.watch_id === "-1",
    );
  }

  /** Waits until every watcher has received everything. */
  async settle(): Promise<void> {
    for (const watcher of this.#watchers.filter(({ isBehind }) => isBehind)) {
      await this.#catchUp(watcher);
    }
    const revision = await this.#lockstep.put(sentinelKey, Buffer.from("passes"));
    // Responses for one revision come in any order, and a proxy confirms a cancellation without waiting for the rest.
    for (const { id, request } of this.#watchers) {
      if (seesSentinel(request, revision)) await this.#bothReach(id, revision);
    }
  }

  /** Ends all watchers after all events, and the streams. */
  async finish(): Promise<void> {
    await this.settle();
    while (this.#watchers.length > 0) await this.#end(this.#watchers[0]!);
    this.close();
  }

  close(): void {
    for (const side of this.#sides) side.close();
  }

  /** Creates an event that this watcher must receive, after all others. */
  async #catchUp(watcher: Watcher): Promise<void> {
    const { key, filters } = watcher.request;
    const watched = key.length === 0 ? Buffer.from([0]) : key;
    await this.#lockstep.put(watched, Buffer.from("caught up"));
    if (filters.includes(FilterType.NOPUT)) {
      await this.#lockstep.call(DeleteRange, etcdserverpb.DeleteRangeRequest.create({ key: watched }));
    }
    await this.#bothReach(watcher.id, this.#lockstep.deps.revision);
    watcher.isBehind = false;
    const last = this.#sides.at(-1)!.received(watcher.id).at(-1);
    if (last?.canceled !== true) return;
    this.#hasCompactedWatcher = true;
    this.#compareAndForget(watcher);
  }

  async #bothReach(id: string, revision: number): Promise<void> {
    const isReached = reaches(id, revision);
    await Promise.all(
      this.#sides.map(async (side) => {
        if (!side.received(id).some(isReached)) await side.until(isReached);
      }),
    );
  }

  async #end(watcher: Watcher): Promise<void> {
    const cancelRequest = etcdserverpb.WatchCancelRequest.create({ watchId: BigInt(watcher.id) });
    this.#lockstep.note("Watch cancel", { watch_id: watcher.id });
    await this.#exchange(
      WatchRequest.create({ cancelRequest }),
      (response) => response.canceled === true && String(response.watch_id ?? 0) === watcher.id,
    );
    this.#compareAndForget(watcher);
  }

  /** Sends to both, and compares the awaited responses. */
  async #exchange(
    request: etcdserverpb.WatchRequest,
    isAwaited: (response: PlainMessage) => boolean,
  ): Promise<PlainMessage> {
    const responses = await Promise.all(
      this.#sides.map((side) => {
        side.send(request);
        return side.until(isAwaited);
      }),
    );
    const upstream = this.#lockstep.compare(Watch.path, responses);
    assert.ok("message" in upstream, "upstream etcd keeps the stream");
    return upstream.message;
  }

  #compareAndForget(watcher: Watcher): void {
    const received = this.#sides.map((side) =>
      // Groups and their headers are compared only if upstream etcd has no choice.
      watcher.startedBehind
        ? side.received(watcher.id).flatMap((r) => (r.events === undefined ? [r] : eventsOf(r)))
        : side.received(watcher.id),
    );
    assert.deepEqual(received[0], received.at(-1), `what watcher ${watcher.id} was sent`);
    const { transcript } = this.#lockstep;
    transcript?.request(`Watcher ${watcher.id} has received`);
    for (const message of received[0]!) transcript?.response(Watch.path, { message });
    for (const side of this.#sides) side.forget(watcher.id);
    this.#watchers.splice(this.#watchers.indexOf(watcher), 1);
  }
}
