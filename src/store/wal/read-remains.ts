// Collects what a salvage can use of a WAL, before and after its gaps.
import type { Clock, Disk } from "../../platform/base/index.ts";
import type { Entry } from "../../raft/index.ts";
import { type RecordView, recordTypes } from "./frame.ts";
import { readEntry, readHardState, readSnapshotMark } from "./messages.ts";
import { listSegments } from "./segments.ts";
import { isRestoreVote, restoreTerm } from "./snapshot-mark.ts";
import { walkDamaged } from "./walk-damaged.ts";

export interface LogRemains {
  /** In the order of their indexes, which may have gaps. */
  readonly entries: readonly Entry[];
  /** The entries before which others may be missing. */
  readonly afterGaps: ReadonlySet<Entry>;
  /** Entries may be missing after the last one. */
  readonly endsInGap: boolean;
  /** The member's data began with a restore, so the entries alone do not give it. */
  readonly isRestored: boolean;
}

/** @throws {WalMissingError} */
export async function readLogRemains(
  disk: Disk,
  { dir, clock }: { readonly dir: string; readonly clock: Clock },
): Promise<LogRemains> {
  const entries: Entry[] = [];
  const afterGaps = new Set<Entry>();
  let endsInGap = false;
  let isRestored = false;
  const visit = ({ type, bytes, dataStart, dataEnd }: RecordView): undefined => {
    if (type === recordTypes.hardState) isRestored ||= isRestoreVote(readHardState(bytes, dataStart, dataEnd));
    else if (type === recordTypes.snapshot)
      isRestored ||= readSnapshotMark(bytes, dataStart, dataEnd).term === restoreTerm;
    else {
      const entry = readEntry(bytes, dataStart, dataEnd);
      while ((entries.at(-1)?.index ?? 0) >= Math.max(1, entry.index)) entries.pop();
      if (endsInGap || (entries.at(-1)?.index ?? 0) !== entry.index - 1) afterGaps.add(entry);
      endsInGap = false;
      entries.push(entry);
    }
  };
  const onGap = (): void => {
    endsInGap = true;
  };
  const segments = await listSegments(disk, dir);
  await Array.fromAsync(walkDamaged(disk, { segments, clock, visit, onGap, expectsMore: () => true, doubtsEnd: true }));
  return { entries, afterGaps, endsInGap, isRestored };
}
