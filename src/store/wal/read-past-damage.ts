// Finds what a damaged WAL adds to a backend. A gap is harmless if later records supersede it: a hard state replaces
// all earlier ones, and an entry replaces all entries from its index on.
import type { Clock, Disk } from "../../platform/base/index.ts";
import { type Entry, emptyHardState, type HardState } from "../../raft/index.ts";
import { type RecordView, recordTypes } from "./frame.ts";
import type { LogStart } from "./log-contents.ts";
import { readEntry, readHardState, readSnapshotMark } from "./messages.ts";
import type { RecordFault } from "./segment-scan.ts";
import { listSegments } from "./segments.ts";
import { type Gap, walkDamaged } from "./walk-damaged.ts";

export interface ReadableLog {
  /** The entries that follow the start, without gaps. */
  readonly entries: readonly Entry[];
  /** The last one that could be read. Its commit index is that of the start, or of one of `entries`. */
  readonly hardState: HardState;
  /** The highest index of any intact entry, even one after a gap. */
  readonly highestIndex: number;
  /**
   * What may be missing.
   * - vote: the latest term and vote, but no entry.
   * - end: nothing is damaged, but the WAL ends before the start.
   * - entries: anything.
   */
  readonly loss: "none" | "vote" | "end" | "entries";
}

interface ReadOptions {
  readonly dir: string;
  readonly clock: Clock;
  /** A committed entry, usually the backend's last. */
  readonly start: LogStart;
  /** Reports a loss even if a crash explains how the WAL ends. @default false */
  readonly doubtsEnd?: boolean;
}

/**
 * Changes nothing on disk.
 * @throws {WalMissingError}
 */
export async function readPastDamage(disk: Disk, { dir, clock, start, doubtsEnd }: ReadOptions): Promise<ReadableLog> {
  const all = await listSegments(disk, dir);
  const first = all.findLastIndex(({ firstIndex }) => firstIndex <= start.index);
  const log = new LogAfterStart(start);
  if (first < 0) log.skip("records");
  await Array.fromAsync(
    walkDamaged(disk, {
      segments: all.slice(Math.max(0, first)),
      clock,
      doubtsEnd,
      visit: (record) => log.take(record),
      onGap: (gap) => log.skip(gap),
      expectsMore: () => !log.hasStart,
    }),
  );
  return log.result;
}

const wrongTerm: RecordFault = { code: "term-regression", expected: "a later term", found: "an earlier one" };

class LogAfterStart {
  /** Whether the log is known to contain the start. */
  hasStart: boolean;
  readonly #start: LogStart;
  readonly #entries: Entry[] = [];
  #hardState: HardState;
  #highestIndex = 0;
  /** A gap may have held entries, or a hard state, that nothing has superseded yet. */
  #lacksEntries = false;
  #lacksState = false;

  constructor(start: LogStart) {
    this.#start = start;
    this.hasStart = start.index === 0;
    this.#hardState = { ...emptyHardState, commit: start.index };
  }

  get result(): ReadableLog {
    const found = { entries: this.#entries, hardState: this.#hardState, highestIndex: this.#highestIndex };
    if (this.#lacksEntries) return { ...found, loss: "entries" };
    if (!this.hasStart) return { ...found, loss: "end" };
    return { ...found, loss: this.#lacksState ? "vote" : "none" };
  }

  skip(gap: Gap): void {
    this.#lacksState = true;
    // Entries are synced before they are applied, so this one record is the start.
    if (gap === "last record" && !this.hasStart && this.#highestIndex + 1 === this.#start.index) this.hasStart = true;
    else if (gap !== "last hard state") this.#lacksEntries = true;
  }

  take({ type, bytes, dataStart, dataEnd }: RecordView): RecordFault | undefined {
    if (type === recordTypes.entry) return this.#takeEntry(readEntry(bytes, dataStart, dataEnd));
    if (type === recordTypes.hardState) return this.#takeHardState(readHardState(bytes, dataStart, dataEnd));
    const { index, term } = readSnapshotMark(bytes, dataStart, dataEnd);
    if (index === this.#start.index) this.hasStart ||= term === this.#start.term;
    // A leader's snapshot has replaced the log with entries that are not here.
    else if (index > this.#start.index && this.#termAt(index) !== term) this.#lacksEntries = true;
    return undefined;
  }

  #takeEntry(entry: Entry): undefined {
    const { index, term } = entry;
    this.#highestIndex = Math.max(this.#highestIndex, index);
    if (index <= this.#start.index) {
      this.#entries.length = 0;
      this.hasStart = term === this.#termAt(index);
      this.#lacksEntries = false;
      return undefined;
    }
    // Adjacent entries of one term come from one leader, so they belong together whatever lay between their records.
    const before = this.#termAt(index - 1) ?? Number.POSITIVE_INFINITY;
    const follows = term === before || (term > before && this.hasStart && !this.#lacksEntries);
    this.#lacksEntries = !follows;
    if (!follows) return undefined;
    this.#entries.length = index - this.#start.index - 1;
    this.#entries.push(entry);
    this.hasStart = true;
    return undefined;
  }

  #takeHardState(state: HardState): RecordFault | undefined {
    const { term, commit } = this.#hardState;
    if (state.term < term) return wrongTerm;
    if (state.commit > this.#start.index + this.#entries.length) this.#lacksEntries = true;
    // After a gap, the commit index may refer to entries that have replaced those here.
    this.#hardState = { ...state, commit: this.#lacksEntries ? commit : Math.max(commit, state.commit) };
    this.#lacksState = false;
    return undefined;
  }

  #termAt(index: number): number | undefined {
    return index === this.#start.index ? this.#start.term : this.#entries[index - this.#start.index - 1]?.term;
  }
}
