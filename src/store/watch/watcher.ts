import type { Change, ChangedSpan, Key, RangeEnd } from "../mvcc/index.ts";
import type { WatchEvent } from "./event.ts";
import { aboveAllKeys, type Interval } from "./intervals.ts";
import type { LargeRevision } from "./large-revision.ts";
import type { WatchPieces } from "./response.ts";

/** Which events of a range a client wants. */
export interface WatchOptions {
  readonly prevKv: boolean;
  readonly puts: boolean;
  readonly deletes: boolean;
}

/** All watchers of one range with the same options: they get exactly the same events. */
export class WatchGroup {
  readonly range: WatchRange;
  readonly options: WatchOptions;
  /** Watchers that get events as they are made. */
  synced = new Set<Watcher>();
  /** Number of watchers in any state. */
  size = 0;

  constructor(range: WatchRange, options: WatchOptions) {
    this.range = range;
    this.options = options;
  }

  wants(change: Change): boolean {
    return this.wantsKind(change) && this.range.holds(change.key);
  }

  wantsKind({ kind }: Change): boolean {
    return kind === "put" ? this.options.puts : this.options.deletes;
  }
}

export class WatchRange implements Interval {
  readonly key: Key;
  readonly end: RangeEnd;
  readonly upper: string;
  readonly groups: WatchGroup[] = [];
  /** Events of the transaction that is being delivered. */
  readonly pending: WatchEvent[] = [];

  constructor(key: Key, end: RangeEnd) {
    this.key = key;
    this.end = end;
    this.upper = end === "\0" ? aboveAllKeys : end;
  }

  get isSingleKey(): boolean {
    return this.end === "";
  }

  holds(key: Key): boolean {
    return this.isSingleKey ? key === this.key : this.key <= key && key < this.upper;
  }

  /** Whether the range may contain a key of the span. */
  overlaps({ first, last }: ChangedSpan): boolean {
    const reachesFirst = this.isSingleKey ? this.key >= first : this.upper > first;
    return reachesFirst && this.key <= last;
  }

  group(options: WatchOptions): WatchGroup {
    const { prevKv, puts, deletes } = options;
    const found = this.groups.find(({ options: o }) => o.prevKv === prevKv && o.puts === puts && o.deletes === deletes);
    if (found !== undefined) return found;
    const group = new WatchGroup(this, options);
    this.groups.push(group);
    return group;
  }
}

/** How the next step of an unsynced watcher reads the history. This changes its cost, but not its events. */
export interface CatchUpPlan {
  /** The step uses the index if that examines at most this many keys. Otherwise it scans. */
  readonly keysMax: number;
  /** The revisions that others have scanned while this watcher has waited to join them. */
  readonly waitedRevisions: number;
}

/** Only the registry moves a watcher from one state to another. */
export type WatcherState =
  /** No events may be sent before the created response. */
  | { readonly kind: "created"; readonly fromRevision: number }
  /** In its group's `synced`: gets events as they are made, from this revision on. */
  | { readonly kind: "synced"; readonly fromRevision: number }
  /** Reads the history from `nextRevision` on; all events below it have been sent. */
  | { readonly kind: "catching-up"; readonly nextRevision: number; readonly plan: CatchUpPlan }
  /** Removed, but possibly still in a queue. */
  | { readonly kind: "cancelled" };

/** A watcher's connection to its client. */
export interface WatcherStream {
  /** Whether the client cannot accept events at the moment. Watchers with new events then become unsynced. */
  readonly isFull: boolean;
  /** Lagging watchers that wait for the client. Only the registry changes it. */
  readonly parked: Set<Watcher>;
  /** Whether there is memory for these events. If not, the stream becomes full. It must not be full already. */
  admits(events: readonly Buffer[]): boolean;
  /** Sends a response with events. The caller must check `admits` first. */
  sendEvents(response: WatchPieces): void;
  /** Starts sending a large revision. The stream must not be full, and is then full until the revision is sent. */
  sendLarge(large: LargeRevision): void;
  /** Cancels a watcher whose next event is compacted. */
  cancelCompacted(watcher: Watcher, compactRevision: number): void;
  /** Sends the response to a pending progress request if all of the stream's watchers have caught up. */
  sendPendingProgress(): void;
}

export interface Watcher {
  readonly id: bigint;
  /** `id` as encoded in responses. */
  readonly idField: Buffer;
  readonly stream: WatcherStream;
  readonly group: WatchGroup;
  /** The requested start revision, or 0 for the next one. No progress is reported until the store reaches it. */
  readonly startRevision: number;
  readonly allowsFragments: boolean;
  readonly progressNotify: boolean;
  state: WatcherState;
  /** Whether the watcher has had no events in the current progress interval, and so needs a progress notification. */
  isQuiet: boolean;
}
