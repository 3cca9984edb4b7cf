import type { DiskState } from "../health/disk-state.ts";
import type { SnapshotManager } from "../snapshots/snapshot-manager.ts";
import type { LiveState } from "../state-machine/live-state.ts";

/**
 * Commits and closes the backend. If the disk is full or has failed, the backend is closed without a commit. That loses
 * nothing, because the next start replays the missing entries from the WAL.
 */
export async function closeState(
  state: LiveState,
  { disk, snapshots }: { readonly disk: DiskState; readonly snapshots: Pick<SnapshotManager, "settled"> },
): Promise<void> {
  const isDiskUsable = (): boolean => disk.fault === undefined;
  // A commit waits for a full disk until the backend is closed, and the disk can become full during any step below.
  let closing = isDiskUsable() ? undefined : state.backend.close();
  state.backend.onDiskFull(() => {
    closing ??= state.backend.close();
  });
  await snapshots.settled();
  const { backend, store } = state;
  try {
    await store.close();
    if (isDiskUsable()) await backend.commit({ sync: true });
  } catch (error) {
    if (closing === undefined) throw error;
  }
  await closing;
  await backend.close();
}
