// Collects what a salvage can use of a WAL beyond its first gap.
import type { Clock, Disk } from "../../platform/base/index.ts";
import type { Entry } from "../../raft/index.ts";
import { type RecordView, recordTypes } from "./frame.ts";
import { readEntry, readHardState, readSnapshotMark } from "./messages.ts";
import { listSegments } from "./segments.ts";
import { isRestoreVote, restoreTerm } from "./snapshot-mark.ts";
import { walkDamaged } from "./walk-damaged.ts";

interface LogRemains {
  /** In the order of their indexes, which may have gaps. */
  readonly entries: readonly Entry[];
  /** The number of entries at the end that no damage follows. */
  readonly tailLength: number;
  /** The member's data began with a restore, so the entries alone do not give it. */
  readonly isRestored: boolean;
}

/** @throws {WalMissingError} */
export async function readLogRemains(
  disk: Disk,
  { dir, clock, afterIndex }: { readonly dir: string; readonly clock: Clock; readonly afterIndex: number },
): Promise<LogRemains> {
  const entries: Entry[] = [];
  let tailStart = 0;
  let isRestored = false;
  const visit = ({ type, bytes, dataStart, dataEnd }: RecordView): undefined => {
    if (type === recordTypes.hardState) isRestored ||= isRestoreVote(readHardState(bytes, dataStart, dataEnd));
    else if (type === recordTypes.snapshot)
      isRestored ||= readSnapshotMark(bytes, dataStart, dataEnd).term === restoreTerm;
    else {
      const entry = readEntry(bytes, dataStart, dataEnd);
      while ((entries.at(-1)?.index ?? 0) >= Math.max(1, entry.index)) entries.pop();
      if (entries.at(-1)?.index !== entry.index - 1 || tailStart > entries.length) tailStart = entries.length;
      if (entry.index > afterIndex) entries.push(entry);
    }
  };
  const onGap = (): void => {
    tailStart = entries.length;
  };
  const segments = await listSegments(disk, dir);
  await Array.fromAsync(walkDamaged(disk, { segments, clock, visit, onGap, expectsMore: () => true, doubtsEnd: true }));
  return { entries, tailLength: entries.length - tailStart, isRestored };
}
