// Reads the entries before a WAL's snapshot, which a start does not need unless it must rebuild its backend.
import type { Clock, Disk } from "../../platform/base/index.ts";
import type { Entry } from "../../raft/index.ts";
import { type RecordView, recordTypes } from "./frame.ts";
import { readEntry, readHardState, readSnapshotMark } from "./messages.ts";
import { listSegments } from "./segments.ts";
import { isRestoreVote, restoreTerm } from "./snapshot-mark.ts";
import { walkDamaged } from "./walk-damaged.ts";

interface CommittedRange {
  readonly dir: string;
  readonly clock: Clock;
  readonly lastIndex: number;
}

/** Yields the committed entries in order, about a segment at a time. Damage and snapshots leave gaps between them. */
export async function* readCommitted(disk: Disk, { dir, clock, lastIndex }: CommittedRange): AsyncGenerator<Entry[]> {
  const committed: Entry[] = [];
  let pending: Entry[] = [];
  let commit = 0;
  const visit = ({ type, bytes, dataStart, dataEnd }: RecordView): undefined => {
    if (type === recordTypes.entry) {
      const entry = readEntry(bytes, dataStart, dataEnd);
      while ((pending.at(-1)?.index ?? 0) >= entry.index) pending.pop();
      if (entry.index > commit) pending.push(entry);
    } else if (type === recordTypes.hardState) {
      const state = readHardState(bytes, dataStart, dataEnd);
      if (isRestoreVote(state)) pending = [];
      commit = Math.max(commit, state.commit);
      for (const entry of pending) if (entry.index <= Math.min(commit, lastIndex)) committed.push(entry);
      pending = pending.filter(({ index }) => index > commit);
    } else {
      const mark = readSnapshotMark(bytes, dataStart, dataEnd);
      if (mark.term === restoreTerm) committed.length = 0;
      // A snapshot of an entry that is not in this log has replaced the uncommitted ones.
      const isOwn =
        mark.index <= commit || pending.some(({ index, term }) => index === mark.index && term === mark.term);
      if (!isOwn) pending = [];
    }
  };
  const onGap = (): void => {
    pending = [];
    // The gap may hide the signs of a restore.
    if (committed.every(({ term }) => term === restoreTerm)) committed.length = 0;
  };
  const segments = lastIndex === 0 ? [] : await listSegments(disk, dir);
  for await (const _ of walkDamaged(disk, { segments, clock, visit, onGap, expectsMore: () => commit < lastIndex })) {
    yield committed.splice(0);
    if (commit >= lastIndex) return;
  }
}
