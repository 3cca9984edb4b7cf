// Collects the records of a WAL from a snapshot on: raft's entries, its hard state and the cluster's metadata.

import { type Entry, emptyHardState, type HardState } from "../../raft/index.ts";
import { type RecordView, recordTypes } from "./frame.ts";
import { readEntry, readHardState, readSnapshotMark } from "./messages.ts";
import type { RecordFault } from "./segment-scan.ts";
import { isRestoreVote, type SnapshotMark } from "./snapshot-mark.ts";

export interface LogStart {
  readonly index: number;
  readonly term: number;
}

export class LogContents {
  readonly start: LogStart;
  /** Entries after the start, without gaps; the data of each is a view on a slice of the file. */
  readonly entries: Entry[] = [];
  hardState: HardState = emptyHardState;
  metadata: Buffer | undefined;
  /** Whether a snapshot mark for the start was found. */
  startMarked = false;
  /**
   * The last mark after the start whose snapshot replaced the log. If it is committed, the WAL cannot be opened from
   * this start.
   */
  replacedBy: SnapshotMark | undefined;
  /** The index of the snapshot that a restore took, if its vote was read. */
  restoredIndex = 0;
  /** Index of the last entry or mark read: the last one that raft appended. */
  lastIndex: number;
  /** Term of the entry at the start's index, if it was still in the WAL. */
  #startTerm: number | undefined;
  #recordsInSegment = 0;

  constructor(start: LogStart) {
    this.start = start;
    this.lastIndex = start.index;
    this.#startTerm = start.index === 0 ? 0 : undefined;
  }

  /** Whether the current segment's leading crc and metadata records have been read. */
  get segmentHasHead(): boolean {
    return this.#recordsInSegment >= 2;
  }

  beginSegment(): void {
    this.#recordsInSegment = 0;
  }

  /** Adds one record; returns the error if it is invalid, in which case nothing has changed. */
  take(record: RecordView): RecordFault | undefined {
    const fault = this.#checkPlace(record.type) ?? this.#takeContent(record);
    if (fault === undefined) this.#recordsInSegment++;
    return fault;
  }

  #checkPlace(type: number): RecordFault | undefined {
    const place = this.#recordsInSegment;
    const isHead = type === recordTypes.crc || type === recordTypes.metadata;
    const wanted = place === 0 ? recordTypes.crc : place === 1 ? recordTypes.metadata : undefined;
    if (wanted === undefined ? !isHead : type === wanted) return undefined;
    const expected = wanted === undefined ? "an entry, a hard state or a mark" : `type ${wanted}`;
    return { code: "misplaced-record", expected, found: `type ${type}` };
  }

  #takeContent(record: RecordView): RecordFault | undefined {
    const { bytes, dataStart, dataEnd } = record;
    switch (record.type) {
      case recordTypes.entry:
        return this.#takeEntry(readEntry(bytes, dataStart, dataEnd));
      case recordTypes.hardState:
        return this.#takeHardState(readHardState(bytes, dataStart, dataEnd));
      case recordTypes.snapshot:
        return this.#takeMark(readSnapshotMark(bytes, dataStart, dataEnd));
      case recordTypes.metadata:
        return this.#takeMetadata(bytes.subarray(dataStart, dataEnd));
      case recordTypes.crc:
        return undefined;
      default:
        return { code: "unknown-record-type", expected: "a record type from 1 to 5", found: `${record.type}` };
    }
  }

  /** An entry whose index already exists replaces that entry and all later ones (raft paper, section 5.3). */
  #takeEntry(entry: Entry): RecordFault | undefined {
    const place = entry.index - this.start.index - 1;
    if (place < 0) {
      if (place === -1) this.#startTerm = entry.term;
      this.entries.length = 0;
      this.lastIndex = entry.index;
      return undefined;
    }
    if (place > this.entries.length) {
      return {
        code: "index-gap",
        expected: `an entry with index ${this.start.index + this.entries.length + 1} or less`,
        found: `index ${entry.index}`,
        final: true,
      };
    }
    const before = place === 0 ? 0 : this.entries[place - 1]!.term;
    if (entry.term < before) {
      return { code: "term-regression", expected: `an entry of term ${before} or more`, found: `term ${entry.term}` };
    }
    this.entries.length = place;
    this.entries.push(entry);
    this.lastIndex = entry.index;
    // A crash has interrupted the installation of that snapshot, and the old log was continued instead.
    if (entry.index <= (this.replacedBy?.index ?? 0)) this.replacedBy = undefined;
    return undefined;
  }

  #takeHardState(state: HardState): RecordFault | undefined {
    if (state.term < this.hardState.term) {
      return {
        code: "term-regression",
        expected: `a hard state of term ${this.hardState.term} or more`,
        found: `term ${state.term}`,
      };
    }
    this.hardState = state;
    if (isRestoreVote(state)) this.restoredIndex = state.commit;
    return undefined;
  }

  #takeMark(mark: SnapshotMark): RecordFault | undefined {
    if (mark.index === this.start.index) {
      if (mark.term !== this.start.term) {
        return {
          code: "snapshot-mark-mismatch",
          expected: `a mark of index ${this.start.index} and term ${this.start.term}`,
          found: `term ${mark.term}`,
          final: true,
        };
      }
      this.startMarked = true;
      // In a v2 backup, only the entries after the snapshot precede the mark. They must be kept, so the mark's term is
      // trusted if the entry at the start index was not seen.
      this.#startTerm ??= mark.term;
    }
    this.lastIndex = Math.max(this.lastIndex, mark.index);
    if (mark.index < this.start.index || this.#termAt(mark.index) === mark.term) return undefined;
    // A snapshot of an entry that is not in this log came from the leader and replaced the whole log.
    if (mark.index > this.start.index) this.replacedBy = mark;
    else {
      this.entries.length = 0;
      this.lastIndex = mark.index;
    }
    return undefined;
  }

  #termAt(index: number): number | undefined {
    if (index === this.start.index) return this.#startTerm;
    return this.entries[index - this.start.index - 1]?.term;
  }

  #takeMetadata(metadata: Buffer): RecordFault | undefined {
    if (this.metadata !== undefined && !this.metadata.equals(metadata)) {
      return {
        code: "metadata-conflict",
        expected: `metadata ${this.metadata.toString("hex")}`,
        found: metadata.toString("hex"),
        final: true,
      };
    }
    this.metadata ??= Buffer.from(metadata);
    return undefined;
  }
}
