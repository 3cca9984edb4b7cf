// Loads the initial state of a member. Its store is a copy of what its log and snapshots contain, so a damaged or lost
// one can be replaced: from the log, if that has every entry since the cluster's first, and otherwise from another
// member's store.

import type { Clock, Logger } from "../../../platform/base/index.ts";
import { EntryType } from "../../../raft/index.ts";
import type { Backend } from "../../../store/backend/index.ts";
import { decodeConfChange, decodeV2State } from "../../../store/membership/index.ts";
import { raftpb } from "../../../wire/protobuf/index.ts";
import type { OpenedLog } from "../consensus/opened-log.ts";
import type { MemberPlace } from "../options/member-deps.ts";
import { isStoreDamage, listAddresses, restoreRemedy } from "../repair/data-fault.ts";
import type { Repair } from "../repair/repair.ts";
import type { StoreFiles } from "../snapshots/store-files.ts";
import type { LoadedState } from "../state-machine/load-state.ts";
import { fetchBackend } from "./fetch-backend.ts";
import { finishReplacement } from "./finish-replacement.ts";
import { StartError } from "./start-error.ts";

interface StateParts {
  readonly backend: Backend;
  /** If undefined, an unusable store fails the start instead of being replaced. */
  readonly repair: Repair | undefined;
  readonly storeFiles: StoreFiles;
  readonly clock: Clock;
  readonly logger: Logger;
  load(backend: Backend): Promise<LoadedState>;
}

/** @throws {StartError | BackendError | CorruptPageError} if the store is damaged and cannot be replaced */
export async function openState(found: OpenedLog, parts: StateParts): Promise<LoadedState> {
  const { repair } = parts;
  let { backend } = parts;
  try {
    backend = await finishReplacement(found, parts);
    backend = await fetchIfBehind(found, { ...parts, backend });
    return await parts.load(backend);
  } catch (error) {
    if (repair === undefined || !isStoreDamage(error)) throw error;
    if (found.persisted.snapshot !== undefined && listOthers(found).length === 0) {
      throw new StartError(`${(error as Error).message}; ${restoreRemedy}`);
    }
    await backend.close();
    return parts.load(await fetchIfBehind(found, { ...parts, backend: await repair.discardBackend(error) }));
  }
}

/** Returns the backend itself if the WAL can bring it up to date, or if there is no other member. */
async function fetchIfBehind(found: OpenedLog, { backend, repair, storeFiles }: StateParts): Promise<Backend> {
  const { snapshot, hardState } = found.persisted;
  const pending = repair?.journal.pending;
  const begin = pending?.isDiverged ? hardState.commit : (snapshot?.metadata.index ?? 0);
  if (repair === undefined || backend.consistentIndex.index >= begin) return backend;
  const others = listOthers(found);
  if (others.length === 0) return backend;
  const peers = pending?.peers.length ? pending.peers : listAddresses(others);
  await repair.begin({ kind: "behind", cause: "the backend lacks entries that are no longer in the WAL", peers });
  return fetchBackend(backend, { identity: found.identity, repair, storeFiles, begin, others });
}

/** The other members, according to the snapshot at the log's beginning and the committed changes after it. */
function listOthers({ identity, persisted: { snapshot, entries, hardState } }: OpenedLog): readonly MemberPlace[] {
  const listed = snapshot === undefined ? [] : decodeV2State(snapshot.data).members;
  const members = new Map<bigint, MemberPlace>(listed.map((member) => [member.id, member]));
  for (const { type, index, data } of entries) {
    if (type !== EntryType.confChange || index > hardState.commit) continue;
    const change = decodeConfChange(raftpb.ConfChange.decode(data));
    if (change.kind === "add") members.set(change.member.id, change.member);
    else if (change.kind === "remove") members.delete(change.id);
  }
  members.delete(identity.memberId);
  return [...members.values()];
}
