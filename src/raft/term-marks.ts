// A snapshot replaces a follower's log without the comparison that an append makes. That is safe in raft, but not if
// the disks of a majority went back in time. So a log remembers marks of its committed entries beyond their compaction.
import { crc32c } from "../platform/base/index.ts";
import { termMarksMax } from "./limits.ts";
import { type Entry, EntryType, emptyData } from "./types.ts";

/**
 * An entry whose data say what it marks. They are empty for the first entry of a term. They are a checksum for the
 * first one that has data, because two histories may use the same term. A single byte marks any other entry, after
 * which no term is left out. Release 1.4 sends only the first kind, and reads no data.
 */
export type TermMark = Entry;

type Position = Pick<Entry, "index" | "term">;

const checksumBytes = 4;
const midTerm = Buffer.alloc(1);

function createMark({ index, term }: Position, data: Buffer): TermMark {
  return { index, term, type: EntryType.normal, data };
}

/** The marks of a log that begins after `base`. The earlier ones are kept only if they lead up to it. */
export function resumeMarks(earlier: readonly TermMark[], base: Position): TermMark[] {
  if (base.index === 0) return [];
  const marks = earlier.filter(({ index }) => index <= base.index).slice(1 - termMarksMax);
  const last = marks.at(-1);
  if (last?.term !== base.term) return [createMark(base, midTerm)];
  // The first entry with data may be among those that the snapshot covers.
  const isOpen = last.data.length === 0 && last.index < base.index;
  const kept = marks.map((mark) => createMark(mark, Buffer.from(mark.data)));
  return isOpen ? [...kept, createMark(base, midTerm)] : kept;
}

/** Call this for each committed entry, in order. */
export function addMarks(marks: TermMark[], entry: Entry): void {
  if (marks.at(-1)?.term !== entry.term) marks.push(createMark(entry, emptyData));
  if (marks.at(-1)!.data.length === 0 && entry.data.length > 0) {
    const checksum = Buffer.alloc(checksumBytes);
    checksum.writeUInt32BE(crc32c(0, entry.data));
    marks.push(createMark(entry, checksum));
  }
  if (marks.length > termMarksMax) marks.splice(0, marks.length - termMarksMax);
}

/**
 * Whether a leader's history includes a follower's committed entries.
 * - conflict: it does not.
 * - doubtful: the marks differ, but a member that has been repaired or runs release 1.4 can have misleading ones.
 * - unknown: the leader's marks do not reach back so far. Upstream etcd sends none.
 */
export type HistoryVerdict = "included" | "conflict" | "doubtful" | "unknown";

interface History {
  readonly marks: readonly TermMark[];
  /** The follower's last committed entry, or the leader's snapshot. */
  readonly end: Position;
}

export function compareHistories(follower: History, leader: History): HistoryVerdict {
  const { index, term } = follower.end;
  // Term 0 is an unknown term, or an empty log.
  if (term === 0) return index === 0 ? "included" : "unknown";
  // Terms never decrease along a log.
  const before = leader.marks.filter((mark) => mark.index <= index);
  if (before.some((mark) => mark.term > term)) return "conflict";
  if (leader.end.index <= index) return "unknown";
  const hasChecksum = ({ data }: TermMark): boolean => data.length === checksumBytes;
  const own = follower.marks.findLast(hasChecksum);
  const theirs = leader.marks.find((mark) => hasChecksum(mark) && mark.term === own?.term);
  if (theirs !== undefined && (theirs.index !== own!.index || !theirs.data.equals(own!.data))) return "doubtful";
  const next = leader.marks[before.length];
  if (before.length > 0 && next !== undefined) return before.at(-1)!.term === term ? "included" : "doubtful";
  const later = next ?? leader.end;
  if (later.term > term) return "unknown";
  const beginsLater = next?.data.length === 0 && leader.marks.some(hasChecksum);
  return later.term === term && !beginsLater ? "included" : "doubtful";
}
