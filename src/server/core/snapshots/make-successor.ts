// Creates a successor: a second backend that is built from received data, and then replaces the running backend.

import type { Clock, Logger } from "../../../platform/base/index.ts";
import type { Snapshot } from "../../../raft/index.ts";
import type { Backend, BackendSuccessor } from "../../../store/backend/index.ts";
import { decodeV2State, loadMembership } from "../../../store/membership/index.ts";
import { adoptMembers, adoptV2, importStore, SnapshotRejectedError } from "../../../store/snapshot/index.ts";
import { hasV2Keys, loadV2Store, parseV2Index, unixNs } from "../../../store/v2store/index.ts";
import { type FileStreamRead, readFileStream } from "./read-file-stream.ts";
import type { StoreFiles } from "./store-files.ts";

interface SuccessorParts {
  readonly snapshot: Snapshot;
  readonly clock: Clock;
  readonly logger: Logger;
}

/**
 * Creates a successor from a store received as a bbolt file.
 * @throws {SnapshotRejectedError | BoltError | RevisionPairError | MembershipFormatError} if it is damaged or not the
 *   snapshot's, with nothing left of the successor
 */
export async function successorOfStoreFile(
  backend: Backend,
  parts: SuccessorParts & { readonly storeFiles: StoreFiles },
): Promise<BackendSuccessor> {
  const { snapshot, storeFiles, clock, logger } = parts;
  return finished(await backend.successor(), parts, async (successor) => {
    const { metadata } = snapshot;
    const { file, close } = await storeFiles.open(metadata.index);
    try {
      // The v2 store is in the snapshot itself.
      const leftOut = ["v2store"] as const;
      const change = (to: Backend): Promise<void> => takeV2Store({ from: backend, to }, { snapshot, clock, logger });
      await importStore({ file, metadata, backend: successor, clock, logger, leftOut, change });
    } finally {
      await close();
    }
  });
}

/**
 * Fills the successor's v2 store from the snapshot. Upstream members from 3.6 on have no v2 store, and this member then
 * keeps its own v2 keys.
 */
async function takeV2Store(
  { from, to }: { readonly from: Backend; readonly to: Backend },
  { snapshot, clock, logger }: SuccessorParts,
): Promise<void> {
  const nowNs = (): bigint => unixNs(clock);
  const old = (await hasV2Keys(from)) ? await loadV2Store({ backend: from, nowNs }) : undefined;
  if (old !== undefined && lacksV2Store(snapshot, old.index)) {
    logger.warn("the leader has no v2 store: this member keeps its v2 keys");
    for await (const pairs of from.entries("v2store")) {
      for (const { key, value } of pairs) to.put("v2store", key, value);
    }
    return;
  }
  adoptV2(await loadV2Store({ backend: to, nowNs }), snapshot, logger);
}

/**
 * Upstream 3.6 and 3.7 send a tree that only lists the members, and later versions send none. The tree of a real v2
 * store without keys differs by its index, which also counts the writes to keys, and so is not below this member's.
 */
function lacksV2Store({ data }: Snapshot, ownIndex: number): boolean {
  return data.length === 0 || (!decodeV2State(data).hasCustomContent && parseV2Index(data) < ownIndex);
}

/**
 * Creates a successor from a store received as files of a database, with the snapshot that they belong to.
 * @throws {SnapshotRejectedError | BackendError | MembershipFormatError} if it is damaged or not the snapshot's, with
 *   nothing left of the successor
 */
export async function successorOfFiles(
  backend: Backend,
  { chunks, logger }: Pick<SuccessorParts, "logger"> & { readonly chunks: AsyncIterable<Buffer> },
): Promise<FileStreamRead & { readonly successor: BackendSuccessor }> {
  let read: FileStreamRead | undefined;
  const successor = await backend.successor(async (files) => {
    read = await readFileStream(chunks, files);
  });
  const { snapshot } = read!;
  return {
    ...read!,
    successor: await finished(successor, { snapshot, logger }, async (received) => {
      const { consistentIndex } = received;
      const { index, term } = snapshot.metadata;
      if (consistentIndex.index !== index || consistentIndex.term !== term) {
        throw new SnapshotRejectedError(
          `its store is at index ${consistentIndex.index} of term ${consistentIndex.term}, the snapshot at ${index} of ${term}`,
        );
      }
    }),
  };
}

async function finished(
  successor: BackendSuccessor,
  { snapshot, logger }: Pick<SuccessorParts, "snapshot" | "logger">,
  fill: (backend: Backend) => Promise<void>,
): Promise<BackendSuccessor> {
  const { backend } = successor;
  try {
    await fill(backend);
    const membership = await loadMembership({ backend });
    adoptMembers(membership, snapshot, logger);
    return successor;
  } catch (error) {
    await successor.abandon().catch(() => undefined);
    throw error;
  }
}
