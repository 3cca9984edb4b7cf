// Checks that the WAL and the backend of a data directory are consistent before the member starts. The backend is
// written after the WAL, so its consistent index is within the WAL: not before the snapshot that the WAL begins with,
// and not after the WAL's last entry.

import type { Logger } from "../../../platform/base/index.ts";
import {
  asConfChangeV2,
  type ConfState,
  changeMembership,
  EntryType,
  emptyConfState,
  type HardState,
  membershipFrom,
  type PersistedState,
  type Snapshot,
  toConfState,
} from "../../../raft/index.ts";
import type { ConsistentIndex } from "../../../store/backend/index.ts";
import { raftpb } from "../../../wire/protobuf/index.ts";
import type { OpenedLog } from "../consensus/opened-log.ts";
import { restoreRemedy } from "../repair/describe-decision.ts";
import { BackendBehindError } from "./start-error.ts";

interface StoreSide {
  /** The last log entry in the store. */
  readonly consistentIndex: ConsistentIndex;
  readonly storePath: string;
  readonly logger: Logger;
  /** The content of a snapshot besides the key space. */
  v2State(): Buffer;
  members(): StoreMembers;
}

/** The cluster's members according to the store. */
type StoreMembers = readonly { readonly id: bigint; readonly isLearner: boolean }[];

/**
 * Makes sure that the WAL can bring the backend up to date, and that the WAL can be appended to.
 *
 * A backend from another member, or one whose WAL was truncated, may be ahead of the WAL. The WAL then continues
 * after the backend: a snapshot record says that everything up to the consistent index is in the backend. Otherwise new
 * entries would get indexes that count as applied. The lost entries may include changes of members, so the store
 * determines the voters.
 *
 * @throws {BackendBehindError} If entries between the backend's consistent index and the start of the WAL are missing.
 */
export async function reconcile(log: OpenedLog, store: StoreSide): Promise<OpenedLog> {
  checkNotBehind(log, store);
  const { snapshot, entries } = log.persisted;
  const { consistentIndex } = store;
  const end = (snapshot?.metadata.index ?? 0) + entries.length;
  return consistentIndex.index <= end ? withCommitOf(log, consistentIndex) : continueAfterStore(log, store);
}

/** @throws {BackendBehindError} */
export function checkNotBehind(log: OpenedLog, store: Pick<StoreSide, "consistentIndex" | "storePath">): void {
  const { index } = store.consistentIndex;
  const begin = log.persisted.snapshot?.metadata.index ?? 0;
  if (index < begin) {
    throw new BackendBehindError(
      `Cannot start: the backend at ${store.storePath} is at index ${index}, but the WAL starts after index ${begin}; put the backend back, or ${restoreRemedy}`,
    );
  }
}

/**
 * Raises the commit index to the store's consistent index. Everything in the store was committed, but a power loss may
 * have lost the WAL's commit index. Without this, a leader would have to commit those entries again before it could
 * send a snapshot to a lagging member, and it might need that very member for the quorum.
 */
function withCommitOf(log: OpenedLog, { index, term }: ConsistentIndex): OpenedLog {
  const { persisted } = log;
  const { hardState, entries } = persisted;
  const isOfLog = entries.some((entry) => entry.index === index && entry.term === term);
  if (index <= hardState.commit || !isOfLog) return log;
  return { ...log, persisted: { ...persisted, hardState: { ...hardState, commit: index } } };
}

async function continueAfterStore(log: OpenedLog, store: StoreSide): Promise<OpenedLog> {
  const { wal, persisted } = log;
  const { index, term } = store.consistentIndex;
  store.logger.warn("the WAL ends before the backend's consistent index; continuing the WAL from that index", {
    "log-index": wal.lastIndex,
    "store-index": index,
  });
  const confState = toConfiguration(store.members());
  const snapshot = { data: store.v2State(), metadata: { index, term, confState } };
  const before = persisted.hardState;
  // The vote is unknown if the store's term is newer than the WAL's. Clearing it is safe: the term has entries, so its
  // election is already decided.
  const vote = term > before.term ? 0n : before.vote;
  const hardState = { term: Math.max(term, before.term), vote, commit: index };
  return continueAfter(log, { snapshot, hardState });
}

/** Replaces all entries of the WAL by a snapshot, durably. */
export async function continueAfter(
  log: OpenedLog,
  { snapshot, hardState }: { readonly snapshot: Snapshot; readonly hardState: HardState },
): Promise<OpenedLog> {
  const { wal, files } = log;
  const { index, term, confState } = snapshot.metadata;
  await files.save(snapshot);
  await wal.saveSnapshot({ index, term, confState });
  await wal.append({ entries: [], hardState });
  // Without the commit index the snapshot record would not be valid after a power loss.
  await wal.sync();
  return { ...log, persisted: { hardState, confState, snapshot, entries: [], applied: index } };
}

/** The configuration with the members of a store. */
export function toConfiguration(members: StoreMembers): ConfState {
  const idsOf = (areLearners: boolean): bigint[] =>
    members.filter(({ isLearner }) => isLearner === areLearners).map(({ id }) => id);
  const confState = { ...emptyConfState, voters: idsOf(false), learners: idsOf(true) };
  return toConfState(membershipFrom(confState));
}

/** Returns true if a change was accepted when it was applied. `learners` are the learners before the change. */
type WasMade = (
  change: raftpb.ConfChange,
  of: { readonly index: number; readonly learners: readonly bigint[] },
) => boolean;

/** The configuration after all changes that are still in the log. */
export function lastConfState({ confState, entries }: PersistedState, wasMade: WasMade): ConfState {
  let membership = membershipFrom(confState);
  for (const { type, data, index } of entries) {
    if (type === EntryType.normal) continue;
    if (type === EntryType.confChangeV2) {
      const change = raftpb.ConfChangeV2.decode(data);
      membership = changeMembership(membership, asConfChangeV2(change));
      continue;
    }
    const change = raftpb.ConfChange.decode(data);
    if (wasMade(change, { index, learners: [...membership.learners] })) {
      membership = changeMembership(membership, asConfChangeV2(change));
    }
  }
  return toConfState(membership);
}
