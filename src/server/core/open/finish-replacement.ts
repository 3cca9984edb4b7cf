import type { Clock, Logger } from "../../../platform/base/index.ts";
import type { Snapshot } from "../../../raft/index.ts";
import type { Backend, BackendSuccessor } from "../../../store/backend/index.ts";
import { successorOfStoreFile } from "../snapshots/make-successor.ts";
import type { StoreFiles } from "../snapshots/store-files.ts";

interface Replacement {
  readonly backend: Backend;
  readonly storeFiles: StoreFiles;
  readonly clock: Clock;
  readonly logger: Logger;
}

/**
 * Completes a replacement interrupted by a crash: if the log begins with a leader's snapshot that the store does not
 * include yet, the store created from that snapshot replaces it. Earlier versions created it at the next startup, from
 * the bbolt file that came with the snapshot. Finally, all received bbolt files are removed, as they are no longer
 * needed.
 * @returns the backend to use
 * @throws {SnapshotRejectedError | BoltError | RevisionPairError} if the file is damaged, with the store unchanged
 */
export async function finishReplacement(
  snapshot: Snapshot | undefined,
  { backend, storeFiles, clock, logger }: Replacement,
): Promise<Backend> {
  const isBehind = snapshot !== undefined && backend.consistentIndex.index < snapshot.metadata.index;
  let successor = await backend.completeSuccessor();
  if (successor !== undefined && !(isBehind && matchesSnapshot(successor, snapshot))) {
    await successor.abandon();
    successor = undefined;
    logger.info("removed an unused store created from a snapshot");
  }
  if (isBehind && successor === undefined && (await storeFiles.has(snapshot.metadata.index))) {
    successor = await successorOfStoreFile(backend, { snapshot, storeFiles, clock, logger });
  }
  if (successor !== undefined) {
    logger.info("replaced the backend with the leader's snapshot", {
      "store-index": backend.consistentIndex.index,
      "snapshot-index": successor.backend.consistentIndex.index,
    });
    await successor.takeOver();
  }
  for (const path of await storeFiles.removeAllBut(undefined)) {
    logger.info("removed the store of a snapshot", { path });
  }
  return successor?.backend ?? backend;
}

function matchesSnapshot({ backend }: BackendSuccessor, { metadata }: Snapshot): boolean {
  return backend.consistentIndex.index === metadata.index;
}
