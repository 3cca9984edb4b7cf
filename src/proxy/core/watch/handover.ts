import type { Timer } from "../../../platform/base/index.ts";
import type { etcdserverpb } from "../../../wire/protobuf/index.ts";
import { streamLimits } from "../limits.ts";
import type { MemberPool } from "../members/member-pool.ts";
import type { MovableClient, WatchFeed } from "./watch-feed.ts";
import { toCreateRequest, Watcher } from "./watcher.ts";

interface HandoverOptions {
  readonly pool: Pick<MemberPool, "clock" | "logger">;
  readonly from: WatchFeed;
  /** A new feed without clients. */
  readonly to: WatchFeed;
  /** The client stays on the shared feed, and has lost nothing. */
  onFailed(): void;
}

/**
 * Moves a client from a shared feed to a new one. A replay could be compacted, so there is none:
 * 1. A placeholder for each watch starts at the new feed's current revision. Its events are discarded.
 * 2. The new feed pauses, while the client reads the shared one up to the positions of the placeholders.
 * 3. The client's watchers replace the placeholders.
 */
export class Handover implements MovableClient {
  readonly isChanging = true;
  readonly isInsideResponse = false;
  readonly #client: MovableClient;
  readonly #options: HandoverOptions;
  /** For each running watcher of the client, its placeholder. */
  readonly #placeholders = new Map<Watcher, Watcher>();
  /** The highest revision that the client's watchers had seen at the start. */
  readonly #seenRevision: number;
  readonly #timer: Timer;
  #isConnected = false;
  #isOver = false;

  constructor(client: MovableClient, options: HandoverOptions) {
    const running = client.listWatchers().filter(({ state }) => state === "active");
    this.#client = client;
    this.#options = options;
    this.#seenRevision = running.reduce((highest, { seenRevision }) => Math.max(highest, seenRevision), 0);
    for (const [watch, watchers] of Map.groupBy(running, ({ watch }) => watch!)) {
      const placeholder = new Watcher(this, { ...toCreateRequest(watch), startRevision: 0n });
      for (const watcher of watchers) this.#placeholders.set(watcher, placeholder);
    }
    this.#timer = options.pool.clock.after(streamLimits.handoverMs, () => this.fail());
    options.to.add(this);
    this.#pauseIfConfirmed();
  }

  cancel(): void {
    this.#isOver = true;
    this.#timer.cancel();
    this.#options.to.remove(this);
  }

  // For the new feed. Anything unusual there ends the attempt.

  listWatchers(): Watcher[] {
    return [...new Set(this.#placeholders.values())];
  }

  onConnected(): void {
    if (this.#isConnected) this.fail();
    this.#isConnected = true;
  }

  checkCluster(header: etcdserverpb.ResponseHeader): void {
    if (header.clusterId !== this.#options.from.header.clusterId || header.revision < this.#seenRevision) this.fail();
  }

  onCreated(placeholder: Watcher, { canceled }: etcdserverpb.WatchResponse): void {
    if (canceled) this.fail();
    if (this.#isOver) return;
    placeholder.confirm(0n, { revision: 0, known: 0 });
    this.#pauseIfConfirmed();
  }

  onNotice(_: Watcher, { canceled }: etcdserverpb.WatchResponse): void {
    if (canceled) this.fail();
  }

  onEvents(): void {}
  onSent(): void {}
  onMoved(): void {}
  replayAlone(): void {}
  finishCancels(): void {}
  readonly onLarge = (): void => this.fail();
  readonly onReverted = (): void => this.fail();
  readonly onRejected = (): void => this.fail();

  fail(): void {
    if (this.#isOver) return;
    this.#options.pool.logger.debug("a watch stream stays on its shared feed");
    this.cancel();
    this.#options.onFailed();
  }

  /** A confirmation never comes between fragments, so the feed pauses at the end of a response. */
  #pauseIfConfirmed(): void {
    if (this.listWatchers().some(({ state }) => state === "creating")) return;
    this.#options.to.setFull(this, true);
    // The feed must not change while it delivers a response.
    queueMicrotask(this.#tryFinish);
  }

  readonly #tryFinish = (): void => {
    const { pool, from, to } = this.#options;
    if (this.#isOver) return;
    const hasGap = ([watcher, placeholder]: [Watcher, Watcher]): boolean =>
      watcher.state === "active" && watcher.nextRevision < placeholder.nextRevision;
    if (this.#client.isInsideResponse || this.#placeholders.entries().some(hasGap)) {
      from.progress.request(this.#tryFinish);
      return;
    }
    pool.logger.debug("moved a watch stream", { reason: "changed watches" });
    // The shared feed's responses to these would no longer reach the client.
    this.#client.finishCancels();
    to.add(this.#client, from, this.#placeholders);
    this.cancel();
    this.#client.onMoved(to);
  };
}
