import type { Missing, PageRef, Store } from "../mvcc/index.ts";
import { WatchEvent } from "./event.ts";
import { catchUpBytesMax, catchUpRevisionsMax, sharedEventBytesMax, wholeRevisionBytesMax } from "./limits.ts";
import type { WatchGroup } from "./watcher.ts";

/** The events that a group missed from some revision on. */
interface MissedEvents {
  readonly kind: "missed";
  /** The encoded events of whole revisions, in order. The list may be empty. */
  readonly fields: readonly Buffer[];
  /** All events of lower revisions have been returned. */
  readonly next: number;
}

/** The next revision with events for the group is too large to build whole. */
interface LargeAhead {
  readonly kind: "large";
  readonly revision: number;
}

interface HistorySlice {
  readonly from: number;
  readonly next: number;
  readonly events: readonly WatchEvent[];
  /** An upper bound on the size of the prev_kv encodings that the slice's events have cached. */
  encodedBytes: number;
}

const changesLimits = {
  revisionsMax: catchUpRevisionsMax,
  bytesMax: catchUpBytesMax,
  revisionBytesMax: wholeRevisionBytesMax,
};

/**
 * The history as read by unsynced watchers. Many of them tend to need the same part of it, one after the other, so the
 * last slice and the last selection from it are cached, with the events already encoded.
 */
export class WatchHistory {
  readonly #store: Store;
  #slice: HistorySlice | undefined;
  #last: { group: WatchGroup; from: number; missed: MissedEvents } | undefined;
  /** The last revision that was too large for a slice. */
  #large: LargeAhead | undefined;

  constructor(store: Store) {
    this.#store = store;
  }

  /** Drops the cached events. The hub calls this when no watcher is left in the catch-up queue. */
  release(): void {
    this.#slice = undefined;
    this.#last = undefined;
  }

  /** Returns the group's next events from revision `from`, which must be neither compacted nor in the future. */
  missedBy(group: WatchGroup, from: number): MissedEvents | LargeAhead | Missing {
    if (this.#last?.group === group && this.#last.from === from) return this.#last.missed;
    if (this.#large?.revision === from) return this.#large;
    const slice = this.#sliceAt(from);
    if ("kind" in slice) return slice;
    const missed = this.#select(slice, group, from);
    // An oversized slice is kept while pages are missing, so that the retry reuses the events already encoded.
    if (missed.kind !== "missing" && slice.encodedBytes > sharedEventBytesMax) this.#slice = undefined;
    if (missed.kind === "missed") this.#last = { group, from, missed };
    return missed;
  }

  #sliceAt(from: number): HistorySlice | LargeAhead | Missing {
    const kept = this.#slice;
    if (kept !== undefined && kept.from <= from && from < kept.next) return kept;
    const read = this.#store.changesFrom(from, changesLimits);
    if (read.kind === "missing") return read;
    if (read.changes.length === 0 && read.next <= this.#store.currentRevision) {
      this.#large = { kind: "large", revision: read.next };
      return this.#large;
    }
    const events = read.changes.map((change) => new WatchEvent(change));
    this.#last = undefined;
    this.#slice = { from, next: read.next, events, encodedBytes: 0 };
    return this.#slice;
  }

  /**
   * Selects the group's events from the slice. It stops before the first revision that needs a previous key-value that
   * is not in memory. If no events precede that revision, it returns the pages to load.
   */
  #select(slice: HistorySlice, group: WatchGroup, from: number): MissedEvents | LargeAhead | Missing {
    const { prevKv } = group.options;
    const fields: Buffer[] = [];
    const pages = new Set<PageRef>();
    let bytes = 0;
    /** This records the revision being read, and the byte and event counts at its start. */
    let current = { revision: 0, bytes: 0, fields: 0 };
    let firstMissing: typeof current | undefined;
    let next = slice.next;
    for (const event of slice.events) {
      const { main } = event.change;
      if (main < from || !group.wants(event.change)) continue;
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
    if (firstMissing === undefined) return { kind: "missed", fields, next };
    if (firstMissing.fields === 0) return { kind: "missing", pages: [...pages] };
    return { kind: "missed", fields: fields.slice(0, firstMissing.fields), next: firstMissing.revision };
  }
}
