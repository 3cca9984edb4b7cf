// Sharing is only a fast path. Every watch is first created on its client's own stream, so the member checks its
// permissions and replays its history. Once it has caught up, it may join an identical watch on the hub's stream.
// Whenever anything is unusual, such as a slow client or a failed member, it returns to the client's own stream.
import { type MemoryBudget, type MonotonicMs, Queue, type Timer } from "../../../platform/base/index.ts";
import type { HeaderPair } from "../../../wire/http2/index.ts";
import type { etcdserverpb } from "../../../wire/protobuf/index.ts";
import { streamLimits, upstreamLimits } from "../limits.ts";
import type { Member } from "../members/member.ts";
import type { MemberLink } from "../members/member-link.ts";
import { MemberWatches, type WatchLayer } from "./member-watches.ts";
import type { Events } from "./watch-messages.ts";
import type { Hub, Watcher, WatchGroup } from "./watcher.ts";

type Response = etcdserverpb.WatchResponse;

export interface HubDeps {
  readonly budget: MemoryBudget;
  readonly layer?: WatchLayer | undefined;
  readonly metrics?: {
    /** Counts the watchers that need no watch of their own at a member. */
    shared(change: number): void;
    /** Counts the events that were delivered without being sent by a member again. */
    repeated(count: number): void;
  };
}

/** The shared watches of one identity at one member. */
class WatchHub implements Hub {
  readonly upstream: Member;
  readonly #deps: HubDeps;
  readonly #onEmpty: () => void;
  readonly #groups = new Map<string, WatchGroup>();
  #open: { readonly watches: MemberWatches<WatchGroup>; release(): void } | undefined;
  #syncs = new Queue<{ readonly timer: Timer; readonly done: (response: Response | undefined) => void }>();
  #pausedUntilMs: MonotonicMs = 0;

  constructor(upstream: Member, deps: HubDeps, onEmpty: () => void) {
    this.upstream = upstream;
    this.#deps = deps;
    this.#onEmpty = onEmpty;
  }

  /** Adds a watcher that this member has accepted. */
  add(watcher: Watcher): void {
    const create = (): WatchGroup => ({ hub: this, separate: new Set(), joined: new Set(), shared: "none" });
    watcher.group = this.#groups.getOrInsertComputed(watcher.key, create);
    watcher.group.separate.add(watcher);
  }

  remove(watcher: Watcher): void {
    const group = watcher.group!;
    this.#leave(watcher);
    group.separate.delete(watcher);
    watcher.group = undefined;
    if (group.joined.size > 0 || group.separate.size > 1) return;
    group.shared = "none";
    this.#open?.watches.remove(group);
    if (group.separate.size === 0) this.#groups.delete(watcher.key);
    if (this.#groups.size === 0) this.#onEmpty();
    if (this.#open?.watches.size === 0) this.#close(0);
  }

  /** Shares the watch if that is possible at its position. `link` and `metadata` are those of its own stream. */
  offer(watcher: Watcher, link: MemberLink, metadata: readonly HeaderPair[]): void {
    const group = watcher.group!;
    if (group.shared !== "none") this.#join(watcher);
    else if (group.separate.size > 1 && link.deps.clock.monotonicMs() >= this.#pausedUntilMs) {
      if (this.#open === undefined && link.connection.hasRoom) this.#openStream(link, metadata);
      if (this.#open?.watches.stream.isDrained !== true) return;
      group.shared = "creating";
      this.#open.watches.create(group, { ...watcher.toRequest(), startRevision: 0n });
    }
  }

  /** Returns a shared watcher to its client's own stream. */
  detach(watcher: Watcher): void {
    if (this.#leave(watcher)) watcher.client.onUnshared(watcher);
  }

  /** Requests progress for the shared watches. `done` gets undefined if they end before the response. */
  sync(done: (response: Response | undefined) => void): void {
    const { watches } = this.#open!;
    const timer = watches.stream.link.deps.clock.after(upstreamLimits.responseMs, () => this.#close());
    this.#syncs.push({ timer, done });
    watches.requestProgress();
  }

  #openStream(link: MemberLink, metadata: readonly HeaderPair[]): void {
    const holder = { address: link.endpoint, drop: () => this.#close() };
    const account = this.#deps.budget.open(holder, streamLimits.callBytes);
    if (account === undefined) return;
    const memory = account.reserve(holder, "watches");
    const watches = new MemberWatches<WatchGroup>(link, {
      metadata,
      memory,
      layer: this.#deps.layer,
      onCreated: (group, response) => (response.canceled ? this.#close() : this.#onCreated(group, response)),
      onEvents: (group, events) => (events.isFragment ? this.#close() : this.#onEvents(group, events)),
      onLarge: () => this.#close(),
      onNotice: (group, response) => {
        if (response.canceled) return this.#close();
        for (const watcher of group.joined) {
          if (!watcher.client.canShare) this.detach(watcher);
          else if (watcher.nextRevision <= response.header!.revision + 1) watcher.client.onNotice(watcher, response);
        }
      },
      onProgress: (response) => {
        const sync = this.#syncs.shift();
        sync?.timer.cancel();
        sync?.done(response);
      },
      onEnd: () => this.#close(link.isOpen ? undefined : 0),
    });
    const release = (): void => {
      memory.close();
      account.close();
    };
    this.#open = { watches, release };
  }

  #onCreated(group: WatchGroup, { header }: Response): void {
    group.shared = header!.revision + 1;
    for (const watcher of group.separate) this.#join(watcher);
    for (const client of new Set([...group.separate].map((watcher) => watcher.client))) client.refreshPositions();
  }

  #onEvents(group: WatchGroup, events: Events): void {
    const { firstRevision, lastRevision, count } = events;
    group.shared = lastRevision + 1;
    this.#deps.metrics?.repeated(Math.max(0, group.joined.size - 1) * count);
    for (const watcher of group.joined) {
      // A watcher that has just joined may already have all or some of these events.
      if (watcher.nextRevision > lastRevision) continue;
      if (watcher.nextRevision <= firstRevision && watcher.client.canShare) watcher.client.onEvents(watcher, events);
      else this.detach(watcher);
    }
  }

  #join(watcher: Watcher): void {
    const { separate, joined, shared } = watcher.group!;
    const isReady = watcher.state === "active" && watcher.isPositionKnown && !watcher.isInFuture;
    if (!isReady || typeof shared !== "number" || watcher.nextRevision < shared || !watcher.client.canShare) return;
    if (!separate.delete(watcher)) return;
    if (joined.size > 0) this.#deps.metrics?.shared(1);
    joined.add(watcher);
    watcher.client.onShared(watcher);
  }

  #leave(watcher: Watcher): boolean {
    const { separate, joined } = watcher.group!;
    if (!joined.delete(watcher)) return false;
    if (joined.size > 0) this.#deps.metrics?.shared(-1);
    separate.add(watcher);
    return true;
  }

  #close(pauseMs: number = streamLimits.sharingPauseMs): void {
    const [open, syncs] = [this.#open, this.#syncs];
    if (open === undefined) return;
    this.#open = undefined;
    this.#syncs = new Queue();
    this.#pausedUntilMs = open.watches.stream.link.deps.clock.monotonicMs() + pauseMs;
    open.watches.close();
    open.release();
    const groups = [...this.#groups.values()];
    for (const group of groups) group.shared = "none";
    // All leave before any client is told, because a client may ask the hubs of its other watchers for progress.
    const watchers = groups.flatMap(({ joined }) => [...joined]);
    for (const watcher of watchers) this.#leave(watcher);
    for (const watcher of watchers) watcher.client.onUnshared(watcher);
    for (const { timer, done } of syncs) {
      timer.cancel();
      done(undefined);
    }
  }
}

export class WatchHubs {
  readonly #deps: HubDeps;
  readonly #hubs = new WeakMap<Member, Map<string, WatchHub>>();

  constructor(deps: HubDeps) {
    this.#deps = deps;
  }

  /** The caller adds a watcher at once. A hub is discarded with its last one. */
  of(upstream: Member, identity: string): Hub {
    const hubs = this.#hubs.getOrInsertComputed(upstream, () => new Map());
    return hubs.getOrInsertComputed(identity, () => new WatchHub(upstream, this.#deps, () => hubs.delete(identity)));
  }
}
