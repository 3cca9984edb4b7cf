// Moves clients between feeds: to share identical watches, and to return to the preferred member. The new feed first
// gets a spare for each watch, and the clients move only once these cover their positions. So a move that fails, for
// example because a token has expired, changes nothing for them.
import type { MonotonicMs, Reservation, Timer } from "../../../platform/base/index.ts";
import { type Caller, formatIdentity } from "../calls/caller.ts";
import { streamLimits } from "../limits.ts";
import { type FeedDeps, type FeedObserver, WatchFeed } from "./watch-feed.ts";

/** The feeds that have the same watch for the same identity. */
interface Group {
  readonly id: string;
  readonly movers: Set<FeedMover>;
  /** The shared feed that the others should join. */
  target: FeedMover | undefined;
}

export interface MoverDeps extends FeedDeps {
  /** It begins empty, and is the same for all feeds of a proxy. */
  readonly groups: Map<string, Group>;
}

/** Opens the feed of one client. It does not move for `pauseMs`. */
export function openOwnFeed(deps: MoverDeps, own: { caller: Caller; memory: Reservation; pauseMs: number }): WatchFeed {
  return new FeedMover(deps, { ...own, isShared: false }).feed;
}

interface Move {
  readonly target: FeedMover;
  readonly reason: "identical watches" | "preferred member";
  readonly timer: Timer;
}

/** Decides where the clients of one feed go. */
class FeedMover implements FeedObserver {
  readonly feed: WatchFeed;
  readonly #deps: MoverDeps;
  /** The groups of the watches that have caught up, by their keys. */
  readonly #groups = new Map<string, Group>();
  /** A feed is either the source of one move or the target of any number. */
  #move: Move | undefined;
  readonly #sources = new Set<FeedMover>();
  #pausedUntilMs: MonotonicMs;
  #mayShare = false;
  #isReviewDue = false;
  #areSparesDue = false;
  #isClosed = false;

  constructor(deps: MoverDeps, options: { caller: Caller; memory: Reservation; isShared: boolean; pauseMs: number }) {
    this.#deps = deps;
    this.#pausedUntilMs = this.#nowMs + options.pauseMs;
    this.feed = new WatchFeed(deps, { ...options, observer: this });
  }

  onCurrent(key: string): void {
    const group = this.#groups.get(key) ?? this.#join(key);
    if (this.feed.isShared) group.target ??= this;
    this.#mayShare ||= group.movers.size > 1 && group.target !== this;
    if (this.#mayShare || this.#move !== undefined) this.#reviewSoon();
  }

  onRemoved(key: string): void {
    const group = this.#groups.get(key)!;
    this.#groups.delete(key);
    group.movers.delete(this);
    if (group.target === this) group.target = this.#move?.target;
    if (group.movers.size === 0) this.#deps.groups.delete(group.id);
  }

  onSpare(isAccepted: boolean): void {
    if (!isAccepted) for (const source of this.#sources) source.#endMove(streamLimits.rejectedMovePauseMs);
    this.#reviewSpares();
  }

  onRefresh(): void {
    const { caller, link, size } = this.feed;
    const upstream = this.#mayMove && size > 0 ? this.#deps.pool.findPreferred(link!.upstream) : undefined;
    if (upstream !== undefined)
      this.#beginMove(this.#open({ ...caller, session: { upstream } }, this.feed.isShared), "preferred member");
  }

  onClosed(): void {
    this.#isClosed = true;
    this.#endMove(0);
    for (const source of this.#sources) source.#endMove(streamLimits.movePauseMs);
    if (!this.feed.isShared) return;
    this.feed.memory.close();
    this.feed.memory.account.close();
  }

  get #nowMs(): MonotonicMs {
    return this.#deps.pool.clock.monotonicMs();
  }

  get #mayMove(): boolean {
    const isFree = this.#move === undefined && this.#sources.size === 0 && this.#nowMs >= this.#pausedUntilMs;
    return isFree && this.#isSteady && !this.feed.isCreating;
  }

  get #isSteady(): boolean {
    return this.feed.isFlowing && this.feed.link!.upstream.health === "fit";
  }

  #join(key: string): Group {
    const id = `${formatIdentity(this.feed.caller.metadata)}${key}`;
    const group = this.#deps.groups.getOrInsert(id, { id, movers: new Set(), target: undefined });
    this.#groups.set(key, group);
    group.movers.add(this);
    return group;
  }

  #reviewSpares(): void {
    this.#areSparesDue = true;
    this.#reviewSoon();
  }

  /** By then, the other streams have read their part of the same packets. */
  #reviewSoon(): void {
    if (this.#isReviewDue) return;
    this.#isReviewDue = true;
    queueMicrotask(() => {
      this.#isReviewDue = false;
      if (!this.#isClosed) this.#review();
    });
  }

  #review(): void {
    if (this.#areSparesDue) {
      this.#areSparesDue = false;
      if (this.#sources.size === 0) this.feed.dropSpares();
      for (const source of this.#sources) if (!source.#continueMove()) source.feed.requestPositions();
    }
    if (this.#move !== undefined) this.#continueMove();
    // A proxy that logs in for its clients would create their later watches with an old token.
    else if (this.#mayShare && this.#mayMove && this.#deps.authorize === undefined) this.#share();
  }

  #share(): void {
    const { feed } = this;
    this.#mayShare = false;
    const common = [...this.#groups.values()].filter(({ movers }) => movers.size > 1);
    if (common.length === 0) return;
    const hasRoom = (other: FeedMover | undefined): other is FeedMover =>
      other !== undefined &&
      other !== this &&
      other.#isJoinable &&
      other.feed.size + feed.size <= streamLimits.sharedWatchesMax;
    const found = common.map(({ target }) => target).find(hasRoom);
    const isWorthMoving =
      feed.size - common.length <= streamLimits.movedWatchesMax && 2 * feed.size <= streamLimits.sharedWatchesMax;
    const stays = feed.isShared && (!isWorthMoving || feed.clients.size > (found?.feed.clients.size ?? 0));
    const target = stays ? this : isWorthMoving ? (found ?? this.#open(feed.caller, true)) : undefined;
    if (target === undefined || stays) this.#pausedUntilMs = this.#nowMs + streamLimits.movePauseMs;
    else this.#beginMove(target, "identical watches");
    if (target === undefined || target === found) return;
    for (const group of common) {
      group.target = target;
      for (const mover of group.movers)
        if (mover !== this) {
          mover.#mayShare = true;
          mover.#reviewSoon();
        }
    }
  }

  /** A new feed has no clients yet, and may still be connecting. */
  get #isJoinable(): boolean {
    return !this.#isClosed && this.#move === undefined && (this.feed.clients.size === 0 || this.#isSteady);
  }

  /** A shared feed has its own account, as any of its clients may leave. @returns undefined without memory */
  #open(caller: Caller, isShared: boolean): FeedMover | undefined {
    const holder = { address: this.feed.link!.endpoint, drop: () => mover?.feed.separateAll() };
    const memory = isShared
      ? this.#deps.budget.open(holder, streamLimits.watchStreamBytes)?.reserve(holder, "watches")
      : this.feed.memory;
    const mover: FeedMover | undefined = memory && new FeedMover(this.#deps, { caller, memory, isShared, pauseMs: 0 });
    mover?.feed.prepare(this.#groups.keys());
    return mover;
  }

  #beginMove(target: FeedMover | undefined, reason: Move["reason"]): void {
    if (target === undefined) return;
    const { moveMs, movePauseMs, progressMs } = streamLimits;
    // The progress of older members is only trusted an interval later.
    const waitMs = moveMs + (this.feed.link!.upstream.hasOrderedProgress ? 0 : 2 * progressMs);
    this.#move = { target, reason, timer: this.#deps.pool.clock.after(waitMs, () => this.#endMove(movePauseMs)) };
    target.#sources.add(this);
    if (!this.#continueMove()) this.feed.requestPositions();
  }

  /** @returns whether the move is complete */
  #continueMove(): boolean {
    const { target, reason } = this.#move!;
    const isComplete = target.feed.tryAbsorb(this.feed);
    if (isComplete) this.#deps.pool.logger.debug("moved a watch stream", { reason });
    else if (!target.feed.isCreating) target.feed.prepare(this.#groups.keys());
    return isComplete;
  }

  #endMove(pauseMs: number): void {
    if (this.#move === undefined) return;
    const { target, timer } = this.#move;
    timer.cancel();
    this.#move = undefined;
    this.#pausedUntilMs = this.#nowMs + pauseMs;
    target.#sources.delete(this);
    if (target.#sources.size === 0) target.#reviewSpares();
  }
}
