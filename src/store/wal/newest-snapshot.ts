import type { Clock, Disk } from "../../platform/base/index.ts";
import type { Snapshot } from "../../raft/index.ts";
import type { SnapshotFiles } from "./snapshot-file.ts";
import { readSnapshotMarks } from "./snapshot-marks.ts";

/**
 * The snapshot to open a WAL after; undefined if the WAL starts at its beginning. Nearly always it is the newest file,
 * whose mark is near the WAL's end; all marks are searched only if that file cannot be used. Damaged files are set
 * aside.
 * @throws {WalCorruptionError | WalMissingError}
 */
export async function newestSnapshot(
  disk: Disk,
  files: SnapshotFiles,
  { dir, clock }: { readonly dir: string; readonly clock: Clock },
): Promise<Snapshot | undefined> {
  const fromIndex = await files.newestIndex();
  if (fromIndex === undefined) return undefined;
  const newest = await files.loadNewest(await readSnapshotMarks(disk, { dir, clock, fromIndex }));
  return newest ?? files.loadNewest(await readSnapshotMarks(disk, { dir, clock }));
}
