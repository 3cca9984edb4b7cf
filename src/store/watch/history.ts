import type { ChangesFound, Missing, PageRef, Store } from "../mvcc/index.ts";
import { HistorySlice } from "./history-slice.ts";
import {
  catchUpBytesMax,
  catchUpRevisionsMax,
  firstLookupKeysMax,
  lookupKeysMax,
  lookupKeysPerResponse,
  lookupKeysPerScan,
  scannedShareMin,
  sharedEventBytesMax,
  wholeRevisionBytesMax,
} from "./limits.ts";
import type { CatchUpPlan, WatchGroup, WatchRange } from "./watcher.ts";

/** The events that a group missed from some revision on. */
interface MissedEvents {
  readonly kind: "missed";
  /** The encoded events of whole revisions, in order. The list may be empty. */
  readonly fields: readonly Buffer[];
  /** All events of lower revisions have been returned. */
  readonly next: number;
  readonly plan: CatchUpPlan;
}

interface Selection extends Pick<MissedEvents, "fields" | "next"> {
  readonly kind: "selected";
  /** The estimated share of the group's range in all changes of these revisions. */
  readonly share: number;
}

interface Step {
  /** The first revision to read, which must be neither compacted nor in the future. */
  readonly from: number;
  readonly plan: CatchUpPlan;
  /** See `LaggingQueue`. */
  readonly round: number;
}

/** The next revision with events for the group is too large to build whole. */
interface LargeAhead {
  readonly kind: "large";
  readonly revision: number;
}

const changesLimits = {
  revisionsMax: catchUpRevisionsMax,
  bytesMax: catchUpBytesMax,
  revisionBytesMax: wholeRevisionBytesMax,
};

/** With each round, the share of earlier rounds counts this much. */
const shareDecay = 0.95;

/** A new watcher usually resumes a range with few of the events. */
export const lookUpFirst: CatchUpPlan = { keysMax: firstLookupKeysMax, waitedRevisions: 0 };

/**
 * The history as read by unsynced watchers. A step either looks up the changes of the watcher's keys in the index, or
 * scans all changes. Many watchers tend to need the same events, one after the other, so the last slice of each kind
 * and the last selection are cached, with the events already encoded.
 */
export class WatchHistory {
  readonly #store: Store;
  #lookedUp: { readonly range: WatchRange; readonly slice: HistorySlice } | undefined;
  #scanned: HistorySlice | undefined;
  /** The last round in which a watcher has read from `#scanned`. */
  #scanRound = -1;
  #last: { group: WatchGroup; from: number; selection: Selection } | undefined;
  /** The last revision that was too large for a scan. */
  #large: LargeAhead | undefined;
  /**
   * The sum of the shares of the current round's selections, and the highest such sum of recent rounds. One round does
   * not tell, because it lacks the watchers whose clients are busy.
   */
  #shares = { round: -1, sum: 0, recent: 0 };

  constructor(store: Store) {
    this.#store = store;
  }

  /** Drops the cached events. The hub calls this when no watcher is left in the catch-up queue. */
  release(): void {
    this.#lookedUp = undefined;
    this.#scanned = undefined;
    this.#last = undefined;
  }

  /** Returns the group's next events. */
  missedBy(group: WatchGroup, step: Step): MissedEvents | LargeAhead | Missing {
    const { from, plan, round } = step;
    if (this.#last?.group === group && this.#last.from === from) return this.#toMissed(this.#last.selection, plan);
    const slice = this.#lookUp(group.range, step) ?? this.#waitForScan(step) ?? this.#scan(step);
    if ("kind" in slice) return slice;
    const selection = this.#select(slice, group, from);
    // An oversized slice is kept while pages are missing, so that the retry reuses the events already encoded.
    if (selection.kind !== "missing" && slice.encodedBytes > sharedEventBytesMax) this.release();
    if (selection.kind !== "selected") return selection;
    this.#last = { group, from, selection };
    this.#addShare(selection.share, round);
    return this.#toMissed(selection, plan);
  }

  #addShare(share: number, round: number): void {
    const isSameRound = round === this.#shares.round;
    const sum = share + (isSameRound ? this.#shares.sum : 0);
    this.#shares = { round, sum, recent: Math.max(sum, this.#shares.recent * (isSameRound ? 1 : shareDecay)) };
  }

  /**
   * Plans the next step. One lookup would replace 1 / share steps of a scan. The watchers of a round would share the
   * reading in those steps, but each would get a response of its own in every step.
   */
  #toMissed({ fields, next, share }: Selection, { waitedRevisions }: CatchUpPlan): MissedEvents {
    const affordableKeys = lookupKeysPerScan / this.#shares.recent + lookupKeysPerResponse / share;
    const keysMax = share >= scannedShareMin ? 0 : Math.min(lookupKeysMax, Math.floor(affordableKeys));
    return { kind: "missed", fields, next, plan: { keysMax, waitedRevisions } };
  }

  #lookUp(range: WatchRange, { from, plan: { keysMax } }: Step): HistorySlice | LargeAhead | Missing | undefined {
    const kept = this.#lookedUp;
    if (kept?.range === range && kept.slice.covers(from)) return kept.slice;
    if (keysMax === 0) return undefined;
    const read = this.#store.changesOf({ key: range.key, end: range.end, from, keysMax }, changesLimits);
    const slice = read && this.#toSlice(read, from);
    if (slice === undefined || "kind" in slice) return slice;
    this.#lookedUp = { range, slice };
    return slice;
  }

  /**
   * Skips the step if another watcher's scan is about to arrive, so that both can share it from there. In total, a
   * watcher waits for fewer revisions than it has left to read, so those near the current revision hardly wait.
   */
  #waitForScan({ from, plan, round }: Step): MissedEvents | undefined {
    const scan = this.#scanned;
    if (scan === undefined || this.#scanRound !== round || from < scan.next) return undefined;
    if (plan.waitedRevisions + from - scan.from > this.#store.currentRevision - from) return undefined;
    const waitedRevisions = plan.waitedRevisions + scan.next - scan.from;
    return { kind: "missed", fields: [], next: from, plan: { keysMax: 0, waitedRevisions } };
  }

  #scan({ from, round }: Step): HistorySlice | LargeAhead | Missing {
    if (this.#large?.revision === from) return this.#large;
    if (!this.#scanned?.covers(from)) {
      const slice = this.#toSlice(this.#store.changesFrom(from, changesLimits), from);
      if ("kind" in slice) {
        if (slice.kind === "large") this.#large = slice;
        return slice;
      }
      this.#scanned = slice;
    }
    this.#scanRound = round;
    return this.#scanned;
  }

  #toSlice(read: ChangesFound | Missing, from: number): HistorySlice | LargeAhead | Missing {
    if (read.kind === "missing") return read;
    const { changes, next } = read;
    if (changes.length === 0 && next <= this.#store.currentRevision) return { kind: "large", revision: next };
    this.#last = undefined;
    return new HistorySlice(from, read);
  }

  /**
   * Selects the group's events from the slice. It stops before the first revision that needs a previous key-value that
   * is not in memory. If no events precede that revision, it returns the pages to load.
   */
  #select(slice: HistorySlice, group: WatchGroup, from: number): Selection | LargeAhead | Missing {
    const { prevKv } = group.options;
    const fields: Buffer[] = [];
    const pages = new Set<PageRef>();
    let bytes = 0;
    /** This records the revision being read, and the byte and event counts at its start. */
    let current = { revision: 0, bytes: 0, fields: 0 };
    let firstMissing: typeof current | undefined;
    let next = slice.next;
    const events = slice.findEvents(group.range);
    for (const event of events) {
      const { main } = event.change;
      if (main < from || !group.wantsKind(event.change)) continue;
      if (main !== current.revision) {
        if (prevKv && bytes >= catchUpBytesMax) {
          next = main;
          break;
        }
        current = { revision: main, bytes, fields: fields.length };
      } else if (bytes - current.bytes > wholeRevisionBytesMax) {
        if (current.bytes === 0) return { kind: "large", revision: main };
        fields.length = current.fields;
        next = main;
        break;
      }
      const field = prevKv ? event.fieldWithPrevious(this.#store) : event.field();
      if ("kind" in field) {
        firstMissing ??= current;
        for (const page of field.pages) {
          if (!pages.has(page)) bytes += this.#store.sizeOf(page);
          pages.add(page);
        }
        continue;
      }
      fields.push(field);
      bytes += field.length;
      if (prevKv) slice.encodedBytes += field.length;
    }
    const share = events.length / slice.changeCount;
    if (firstMissing === undefined) return { kind: "selected", fields, next, share };
    if (firstMissing.fields === 0) return { kind: "missing", pages: [...pages] };
    return { kind: "selected", fields: fields.slice(0, firstMissing.fields), next: firstMissing.revision, share };
  }
}
