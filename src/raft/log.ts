import { assert } from "../platform/base/index.ts";
import { EntryPacker } from "./entry-packer.ts";
import { applyingBytesMax, committedBytesMax, entryOverheadBytes } from "./limits.ts";
import { addMarks, resumeMarks, type TermMark } from "./term-marks.ts";
import { type Entry, EntryType, type Snapshot } from "./types.ts";

interface RaftLogOptions {
  readonly committedBytesMax?: number;
  readonly applyingBytesMax?: number;
}

/** An entry's size for all byte limits of the core. */
export function entryBytes(entry: Entry): number {
  return entry.data.length + entryOverheadBytes;
}

export function countBytes(
  entries: readonly Entry[],
  { from = 0, to = entries.length }: { readonly from?: number; readonly to?: number } = {},
): number {
  let bytes = 0;
  for (let at = from; at < to; at++) bytes += entryBytes(entries[at]!);
  return bytes;
}

/**
 * The log of one member: all entries since the last compaction, in memory.
 *
 *     base < first ... applied <= applying <= min(committed, durable) ... last
 *
 * - base: the entry before the first one held; only its index and term are known (a snapshot covers it).
 * - durable: the local disk has the entries up to here. Entries above are the unstable ones.
 * - committed: a quorum has the entries up to here, as far as this member knows.
 * - applying: entries up to here were handed out to be applied; applied: that has been done up to here.
 *
 * While a snapshot received from the leader is not yet durable (`pendingSnapshot`), nothing is handed out for applying.
 */
export class RaftLog {
  readonly #committedBytesMax: number;
  readonly #applyingBytesMax: number;
  readonly #packer = new EntryPacker();
  #baseIndex = 0;
  #baseTerm = 0;
  /** #entries[i].index === #baseIndex + 1 + i. */
  #entries: Entry[] = [];
  /** Size of all entries held. */
  #bytes = 0;
  #durable = 0;
  #committed = 0;
  #applying = 0;
  #applied = 0;
  /** The total size of the entries in (applied, applying]. `#batches` has the size of each batch handed out. */
  #applyingBytes = 0;
  #batches: { readonly lastIndex: number; readonly bytes: number }[] = [];
  #pendingSnapshot: Snapshot | undefined;
  #termMarks: TermMark[] = [];
  /** The last entry that `#termMarks` covers. */
  #marked = 0;

  constructor(options: RaftLogOptions = {}) {
    this.#committedBytesMax = options.committedBytesMax ?? committedBytesMax;
    this.#applyingBytesMax = options.applyingBytesMax ?? applyingBytesMax;
  }

  /**
   * Creates the log from the state on disk, so all of it counts as durable. `entries` must follow `base` without a gap.
   * `committed` and `applied` may lie anywhere in the log.
   */
  static restored(
    from: {
      readonly base: { readonly index: number; readonly term: number };
      readonly entries: readonly Entry[];
      readonly committed: number;
      readonly applied: number;
      readonly termMarks?: readonly TermMark[] | undefined;
    },
    options: RaftLogOptions = {},
  ): RaftLog {
    const log = new RaftLog(options);
    log.#baseIndex = from.base.index;
    log.#baseTerm = from.base.term;
    log.#termMarks = resumeMarks(from.termMarks ?? [], from.base);
    log.#marked = from.base.index;
    log.#entries = [...from.entries];
    log.#bytes = countBytes(from.entries);
    log.#durable = log.lastIndex;
    log.#committed = from.committed;
    log.#applying = from.applied;
    log.#applied = from.applied;
    log.assertInvariants();
    return log;
  }

  get firstIndex(): number {
    return this.#baseIndex + 1;
  }

  get lastIndex(): number {
    return this.#baseIndex + this.#entries.length;
  }

  get lastTerm(): number {
    const length = this.#entries.length;
    return length === 0 ? this.#baseTerm : this.#entries[length - 1]!.term;
  }

  /** Size of the entries held, by `entryBytes`. */
  get bytes(): number {
    return this.#bytes;
  }

  /** The lowest index after which the entries take at most this many bytes. */
  indexBefore(bytesMax: number): number {
    let bytes = 0;
    for (let at = this.#entries.length - 1; at >= 0; at--) {
      bytes += entryBytes(this.#entries[at]!);
      if (bytes > bytesMax) return this.firstIndex + at;
    }
    return this.#baseIndex;
  }

  get durable(): number {
    return this.#durable;
  }

  get committed(): number {
    return this.#committed;
  }

  get applying(): number {
    return this.#applying;
  }

  get applied(): number {
    return this.#applied;
  }

  get pendingSnapshot(): Snapshot | undefined {
    return this.#pendingSnapshot;
  }

  /** The marks of the committed entries, including the compacted ones. */
  get termMarks(): readonly TermMark[] {
    this.#mark();
    return [...this.#termMarks];
  }

  /** Also those of the entries that are not committed yet, which a snapshot may include by the time it is sent. */
  get allTermMarks(): readonly TermMark[] {
    const marks = [...this.termMarks];
    for (const entry of this.#entries.slice(this.#committed - this.#baseIndex)) addMarks(marks, entry);
    return marks;
  }

  #mark(): void {
    const last = this.#termMarks.at(-1);
    const isComplete = last !== undefined && last.data.length > 0 && this.matches(this.#committed, last.term);
    if (isComplete) this.#marked = this.#committed;
    while (this.#marked < this.#committed) addMarks(this.#termMarks, this.#entries[this.#marked++ - this.#baseIndex]!);
  }

  /** The term of the entry at `index`; undefined if it was compacted away or does not exist yet. */
  term(index: number): number | undefined {
    if (index === this.#baseIndex) return this.#baseTerm;
    return this.#entries[index - this.#baseIndex - 1]?.term;
  }

  matches(index: number, term: number): boolean {
    return this.term(index) === term;
  }

  /** Raft paper 5.4.1: a later last term wins, then the longer log. */
  isUpToDate(lastIndex: number, lastTerm: number): boolean {
    return lastTerm > this.lastTerm || (lastTerm === this.lastTerm && lastIndex >= this.lastIndex);
  }

  /** Entries lo <= index < hi, limited to `bytesMax` but at least one. Both bounds must be within the log. */
  slice(lo: number, hi: number, bytesMax: number): Entry[] {
    assert(lo > this.#baseIndex, "entries before the first of the log are not read");
    assert(hi <= this.lastIndex + 1, "entries after the last of the log are not read");
    const start = lo - this.firstIndex;
    const end = hi - this.firstIndex;
    let bytes = 0;
    let cut = start;
    while (cut < end) {
      bytes += entryBytes(this.#entries[cut]!);
      if (bytes > bytesMax && cut > start) break;
      cut++;
    }
    return this.#entries.slice(start, cut);
  }

  push(entry: Entry): void {
    assert(entry.index === this.lastIndex + 1, "an entry is appended after the last one");
    this.#entries.push(this.#packer.pack(entry));
    this.#bytes += entryBytes(entry);
  }

  /**
   * Appends a leader's entries after `prev`, and drops the local entries that conflict with them. The entries must be
   * contiguous and must not contradict a committed entry.
   * @returns the last index known to match the leader's log, or undefined if the logs already differ at `prev`
   */
  maybeAppend(prev: { readonly index: number; readonly term: number }, entries: readonly Entry[]): number | undefined {
    if (!this.matches(prev.index, prev.term)) return undefined;
    const conflict = this.firstConflict(entries);
    if (conflict !== undefined) {
      assert(conflict > this.#committed, "a committed entry is never replaced");
      this.#truncateFrom(conflict);
      for (let i = conflict - prev.index - 1; i < entries.length; i++) this.push(entries[i]!);
    }
    return prev.index + entries.length;
  }

  /** The first of `entries` that this log does not have with the same term; undefined if it has them all. */
  firstConflict(entries: readonly Entry[]): number | undefined {
    for (const entry of entries) if (!this.matches(entry.index, entry.term)) return entry.index;
    return undefined;
  }

  /**
   * The highest index at or below `index` whose term is at most `term`: above it this log cannot agree with a log that
   * has `term` at `index`. Stops at the base.
   */
  lastIndexUpToTerm(index: number, term: number): number {
    let at = Math.min(index, this.lastIndex);
    while (at > this.#baseIndex && this.term(at)! > term) at--;
    return at;
  }

  /** Returns true if `index` was above the commit index. */
  commitTo(index: number): boolean {
    if (index <= this.#committed) return false;
    assert(index <= this.lastIndex, "only entries of the log are committed");
    this.#committed = index;
    return true;
  }

  /** Entries that are not on disk yet. */
  unstable(): Entry[] {
    return this.#entries.slice(this.#durable - this.#baseIndex);
  }

  get hasUnstable(): boolean {
    return this.#durable < this.lastIndex;
  }

  /**
   * Records that the log is durable up to (index, term). The call is ignored if that entry was replaced during the
   * write, because its replacement has not been written yet.
   */
  stableTo(index: number, term: number): void {
    if (index > this.#durable && this.matches(index, term)) this.#durable = index;
  }

  snapshotStable(snapshot: Snapshot): void {
    if (this.#pendingSnapshot === snapshot) this.#pendingSnapshot = undefined;
  }

  /** True if `takeCommitted` would return something. */
  get hasCommitted(): boolean {
    return (
      this.#pendingSnapshot === undefined &&
      this.#applyingBytes < this.#applyingBytesMax &&
      this.#applying < Math.min(this.#committed, this.#durable)
    );
  }

  /** The next entries to apply: committed, locally durable, and not handed out before. */
  takeCommitted(): Entry[] {
    if (!this.hasCommitted) return [];
    const upTo = Math.min(this.#committed, this.#durable);
    const entries = this.slice(this.#applying + 1, upTo + 1, this.#committedBytesMax);
    let bytes = 0;
    for (const entry of entries) bytes += entryBytes(entry);
    this.#applying += entries.length;
    this.#applyingBytes += bytes;
    this.#batches.push({ lastIndex: this.#applying, bytes });
    return entries;
  }

  appliedTo(index: number): void {
    assert(index >= this.#applied, "the applied index never decreases");
    assert(index <= this.#applying, "only what was handed out is applied");
    this.#applied = index;
    let done = 0;
    while (done < this.#batches.length && this.#batches[done]!.lastIndex <= index) {
      this.#applyingBytes -= this.#batches[done]!.bytes;
      done++;
    }
    if (done > 0) this.#batches.splice(0, done);
  }

  /** Whether the log has a configuration change that is committed but not yet applied. */
  hasUnappliedConfChange(): boolean {
    return this.hasConfChange(this.#applied, this.#committed);
  }

  /** Whether an entry after index `after`, up to and including `last`, is a configuration change. */
  hasConfChange(after: number, last: number): boolean {
    for (let index = Math.max(after, this.#baseIndex) + 1; index <= last; index++) {
      if (this.#entries[index - this.firstIndex]!.type !== EntryType.normal) return true;
    }
    return false;
  }

  /** Replaces the whole log by a snapshot from the leader. */
  restore(snapshot: Snapshot, leadersMarks: readonly TermMark[] = []): void {
    const { index, term } = snapshot.metadata;
    assert(index > this.#committed, "a snapshot only moves the log forward");
    this.#entries = [];
    this.#bytes = 0;
    this.#baseIndex = index;
    this.#baseTerm = term;
    this.#durable = index;
    this.#committed = index;
    this.#applying = index;
    this.#applyingBytes = 0;
    this.#batches = [];
    this.#pendingSnapshot = snapshot;
    this.#termMarks = resumeMarks(leadersMarks, snapshot.metadata);
    this.#marked = index;
  }

  /** Discards the entries up to and including `index`, which must have been applied. */
  compact(index: number): void {
    assert(index <= this.#applied, "only applied entries are compacted");
    if (index <= this.#baseIndex) return;
    const term = this.term(index)!;
    this.#mark();
    this.#bytes -= countBytes(this.#entries, { to: index - this.#baseIndex });
    this.#entries = this.#entries.slice(index - this.#baseIndex);
    this.#baseIndex = index;
    this.#baseTerm = term;
  }

  assertInvariants(): void {
    assert(this.#applied <= this.#applying, "applied <= applying");
    assert(this.#applying <= this.#committed, "applying <= committed");
    assert(this.#applying <= this.#durable, "applying <= durable");
    assert(this.#committed <= this.lastIndex, "committed <= last");
    assert(this.#durable <= this.lastIndex, "durable <= last");
    assert(this.#baseIndex <= this.#applying, "base <= applying");
    const first = this.#entries[0];
    assert(first === undefined || first.index === this.firstIndex, "the first entry follows base");
    assert(this.#bytes === countBytes(this.#entries), "bytes are counted as entries come and go");
  }

  #truncateFrom(index: number): void {
    this.#bytes -= countBytes(this.#entries, { from: index - this.firstIndex });
    this.#entries.length = index - this.firstIndex;
    this.#durable = Math.min(this.#durable, index - 1);
  }
}
