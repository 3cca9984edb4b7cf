// Loads the initial state of a member. Its store is a copy of what its log and snapshots contain, so a damaged or lost
// one can be replaced: from the log, if that has every entry since the cluster's first, and otherwise from another
// member's store.

import { type Clock, formatHexId, type Logger } from "../../../platform/base/index.ts";
import { type Backend, isDamage } from "../../../store/backend/index.ts";
import { type ClusterMember, decodeV2State } from "../../../store/membership/index.ts";
import { CorruptPageError } from "../../../store/mvcc/index.ts";
import type { OpenedLog } from "../consensus/opened-log.ts";
import type { MemberIdentity, StoreRecovery } from "../options/member-deps.ts";
import { storeRetryMs, storeRoundsMax } from "../snapshots/limits.ts";
import { successorOfOtherMember } from "../snapshots/make-successor.ts";
import type { StoreFiles } from "../snapshots/store-files.ts";
import type { LoadedState } from "../state-machine/load-state.ts";
import { finishReplacement } from "./finish-replacement.ts";
import { StartError } from "./start-error.ts";

interface StateParts {
  readonly backend: Backend;
  /** undefined: an unusable store is rejected. */
  readonly renewal: StoreRecovery | undefined;
  readonly storeFiles: StoreFiles;
  readonly clock: Clock;
  readonly logger: Logger;
  load(backend: Backend): Promise<LoadedState>;
}

/** @throws {BackendError | CorruptPageError} if the store is damaged and cannot be replaced */
export async function openState(found: OpenedLog, parts: StateParts): Promise<LoadedState> {
  const backend = await finishReplacement(found, parts);
  const begin = found.persisted.snapshot?.metadata.index ?? 0;
  const others = begin === 0 ? [] : othersOf(found);
  const { renewal, logger } = parts;
  let empty: Backend;
  try {
    const loaded = await parts.load(backend);
    if (backend.consistentIndex.index >= begin || others.length === 0 || renewal === undefined) {
      return loaded;
    }
    await loaded.store.close();
    empty = backend;
  } catch (error) {
    const isLost = begin > 0 && others.length === 0;
    if (renewal === undefined || isLost || !isStoreDamage(error)) throw error;
    logger.warn("the backend is damaged and will be rebuilt", { error: String(error) });
    await backend.close();
    empty = await renewal.putAside();
  }
  if (begin === 0) return parts.load(empty);
  const { identity } = found;
  return parts.load(await fetchStoreFromPeer(empty, { ...parts, identity, renewal, begin, others }));
}

function isStoreDamage(error: unknown): boolean {
  return error instanceof CorruptPageError || isDamage(error);
}

/** The other members, according to the snapshot at the log's beginning. */
function othersOf({ identity, persisted }: OpenedLog): readonly ClusterMember[] {
  const { members } = decodeV2State(persisted.snapshot!.data);
  return members.filter(({ id, clientUrls }) => id !== identity.memberId && clientUrls.length > 0);
}

interface OtherStores extends Omit<StateParts, "backend"> {
  readonly identity: MemberIdentity;
  readonly renewal: StoreRecovery;
  /** The log has no entries up to this index. */
  readonly begin: number;
  readonly others: readonly ClusterMember[];
}

/** Replaces `empty` by the store of the first member that sends one. */
async function fetchStoreFromPeer(empty: Backend, parts: OtherStores): Promise<Backend> {
  const { identity, others, begin, renewal, storeFiles, clock, logger } = parts;
  let failure: unknown;
  for (let round = 1; round <= storeRoundsMax; round++) {
    for (const { id, peerUrls, clientUrls } of others) {
      const from = { "remote-peer-id": formatHexId(id), "peer-urls": peerUrls };
      logger.info("the backend lacks entries that are no longer in the WAL; fetching a copy from another member", from);
      try {
        await storeFiles.receive(begin, renewal.fetch(identity, { id, peerUrls, clientUrls }));
        const successor = await successorOfOtherMember(empty, { begin, storeFiles, clock, logger });
        await successor.takeOver();
        const { index } = successor.backend.consistentIndex;
        logger.info("rebuilt the backend from another member", { ...from, "store-index": index });
        return successor.backend;
      } catch (error) {
        failure = error;
        logger.warn("failed to fetch the backend of another member", { ...from, error: String(error) });
      } finally {
        await storeFiles.remove(begin).catch(() => undefined);
      }
    }
    await new Promise<void>((resolve) => clock.after(storeRetryMs, resolve));
  }
  throw new StartError(
    `Cannot start: the WAL starts after index ${begin}, the backend lacks earlier entries, and no other member sent a copy of its backend; start one of them, or put the backend back`,
    { cause: failure },
  );
}
