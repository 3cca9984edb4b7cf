import type { etcdserverpb } from "../../../wire/protobuf/index.ts";
import { streamLimits } from "../limits.ts";
import type { Member } from "../members/member.ts";
import type { Hub, Watcher } from "./watcher.ts";

type Header = etcdserverpb.ResponseHeader;

interface ProgressDeps {
  /** The watchers that get events. */
  listWatchers(): Watcher[];
  /** Sends a progress request on the client's own stream, if that is open. */
  requestOwn(): void;
  respond(header: Header): void;
}

/**
 * The progress requests of one client's stream: the client's, and the proxy's own, which keep the positions of quiet
 * watchers ahead of compaction. The watchers may be on several streams to members, so the client gets the lowest
 * revision that these report.
 */
export class WatchProgress {
  /** Clients resume at a reported revision, so it must not be older than an event that they have. */
  lastEventRevision = 0;
  readonly #deps: ProgressDeps;
  readonly #syncing = new Set<Hub>();
  /** The client's requests without a response. */
  #wanted = 0;
  #retries = 0;

  constructor(deps: ProgressDeps) {
    this.#deps = deps;
  }

  get isWanted(): boolean {
    return this.#wanted > 0;
  }

  /** False once events have kept overtaking the responses. A single stream to a member orders them. */
  get allowsSharing(): boolean {
    return this.#retries <= streamLimits.progressRetriesMax;
  }

  onClientRequest(): void {
    this.#wanted = Math.min(this.#wanted + 1, streamLimits.pendingWatchRequestsMax);
    this.request();
  }

  request(): void {
    this.#deps.requestOwn();
    for (const watcher of this.#deps.listWatchers()) if (watcher.isShared) this.sync(watcher.group!.hub);
  }

  /** Call this every `progressMs` while the client reads. */
  refresh(): void {
    const watchers = this.#deps.listWatchers();
    for (const watcher of watchers) if (watcher.claimedRevision > 0) watcher.advance(watcher.claimedRevision);
    if (watchers.length > 0) this.request();
  }

  sync(hub: Hub): void {
    if (this.#syncing.has(hub)) return;
    this.#syncing.add(hub);
    hub.sync((response) => {
      this.#syncing.delete(hub);
      const covered = this.#deps.listWatchers().filter((watcher) => watcher.isShared && watcher.group!.hub === hub);
      if (response !== undefined) this.onResponse(response.header!, covered, hub.upstream);
    });
  }

  onResponse(header: Header, covered: readonly Watcher[], { hasOrderedProgress }: Member): void {
    for (const watcher of covered) {
      if (hasOrderedProgress) watcher.advance(header.revision);
      else watcher.claimedRevision = header.revision;
      if (this.isWanted) watcher.progress = header;
    }
    if (this.isWanted) this.#respond(header);
  }

  #respond(latest: Header): void {
    const watchers = this.#deps.listWatchers();
    if (watchers.some(({ progress }) => progress === undefined)) return;
    const lowest = watchers.reduce(
      (low, { progress }) => (progress!.revision < low.revision ? progress! : low),
      latest,
    );
    const shared = watchers.filter(({ isShared }) => isShared);
    for (const watcher of watchers) watcher.progress = undefined;
    if (lowest.revision >= this.lastEventRevision) {
      this.#wanted--;
      if (this.allowsSharing) this.#retries = 0;
      this.#deps.respond(lowest);
      if (this.isWanted && shared.length > 0) this.request();
    } else if (this.allowsSharing) {
      this.#retries++;
      if (!this.allowsSharing) for (const watcher of shared) watcher.group?.hub.detach(watcher);
      this.request();
    }
  }
}
