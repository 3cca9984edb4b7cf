// Reads a member's data directory, and changes nothing.
import { dirname } from "node:path";
import { formatHexId, measureTree } from "../../../platform/base/index.ts";
import { emptyHardState, type HardState } from "../../../raft/index.ts";
import {
  type InspectedBackend,
  inspectBackend,
  listAsidePaths,
  type MigrationProgress,
} from "../../../store/backend/index.ts";
import { listAcceptedLosses, type PeerAddresses, type StateRecord } from "../../../store/datadir/state/index.ts";
import { type ClusterMember, decodeMember, decodeV2State } from "../../../store/membership/index.ts";
import { type ReadableLog, salvageMetadata } from "../../../store/wal/index.ts";
import { etcdserverpb } from "../../../wire/protobuf/index.ts";
import type { DataPosition, EntryPosition } from "../../peer/index.ts";
import { applyChanges, formatVoters } from "../membership/known-members.ts";
import { StoreFiles } from "../snapshots/store-files.ts";
import type { DataFault } from "./data-fault.ts";
import type { BackendState, Facts, LocalFacts, LogState } from "./facts.ts";
import { findReplayable } from "./find-replayable.ts";
import {
  type DataPlace,
  describeLogDamage,
  type FoundLog,
  findLog,
  findMisplacement,
  readLogAfter,
} from "./inspect-log.ts";
import { uncachedDisk } from "./scrubber.ts";
import { listStaged } from "./staged-files.ts";

interface InspectionDeps extends DataPlace {
  readonly name: string;
  readonly record: Pick<StateRecord, "dir" | "state" | "damage">;
  /** What has gone wrong with this data since the process was started. */
  readonly fault: DataFault | undefined;
  /** If set, the member continues alone, so it does not matter how its data compares with that of the others. */
  readonly forcedBy: Facts["forcedBy"];
  /** The members according to the settings, in case the data names none. */
  readonly expected: readonly ClusterMember[];
  readonly onMigration?: (progress: MigrationProgress) => void;
}

export interface Inspection extends LocalFacts {
  readonly found: FoundLog;
  readonly isLearner: boolean;
  /** The last one that could be read. */
  readonly hardState: HardState;
}

const beginning: EntryPosition = { index: 0, term: 0 };
/** The facts that no decision needs if all is well. */
const unneeded = {
  replayable: undefined,
  position: undefined,
  others: [],
  isLearner: false,
  hardState: emptyHardState,
  backendBytes: 0,
  freeBytes: 0,
};

export async function inspectData(deps: InspectionDeps): Promise<Inspection> {
  const { disk, dirs, record, fault } = deps;
  const { pending } = record.state;
  const unread = { ...unneeded, found: { kind: "none" }, backend: { kind: "intact", index: 0 } } as const;
  if (record.damage !== undefined) return { ...unread, log: { kind: "unknown", cause: record.damage } };
  if (pending?.kind === "conflict" && deps.forcedBy === undefined)
    return { ...unread, log: pending, others: pending.peers.map(toMember) };
  const found = await findLog(deps);
  const inspect = (isThorough: boolean): Promise<InspectedBackend> =>
    inspectBackend(disk, {
      ...deps,
      dir: dirs.store,
      uncached: uncachedDisk(disk),
      isThorough,
      ...(found.kind === "usable" && { preparedIndex: found.begin }),
    });
  let stored = await inspect(fault !== undefined);
  const isLogLost = pending?.kind === "log" && !(deps.forcedBy !== undefined && found.kind === "usable");
  // During a repair, the backend may be a copy that is ahead of the WAL.
  const syncedIndex = stored.kind === "usable" && pending === undefined ? stored.position.index : 0;
  const cause = isLogLost ? pending.cause : describeLogDamage(found, syncedIndex);
  // A new WAL has no copy of the backend's values, so all of them are verified first.
  if (cause !== undefined && fault === undefined) stored = await inspect(true);
  const backend = await judgeBackend(stored, { ...deps, found });
  const hasBackend = stored.kind === "usable" ? stored.position.index > 0 : stored.kind !== "empty";
  // An interrupted repair of an earlier release may have moved the WAL itself.
  const mayBeMoved = pending?.kind === "log" && (pending.identity ?? pending.backend) !== undefined;
  const misplaced = mayBeMoved ? undefined : await findMisplacement(found, { ...deps, hasBackend });
  if (misplaced !== undefined || backend.kind === "newer" || (cause === undefined && backend.kind === "intact")) {
    return { ...unneeded, found, backend, log: misplaced ?? { kind: "intact" } };
  }
  return inspectDamage({ ...deps, found, stored, backend, cause, isLogLost });
}

async function judgeBackend(
  stored: InspectedBackend,
  deps: InspectionDeps & { readonly found: FoundLog },
): Promise<BackendState> {
  const { disk, clock, dirs, fault, found } = deps;
  const pending = deps.forcedBy === undefined ? deps.record.state.pending : undefined;
  const distrusted = pending !== undefined && "backend" in pending ? pending : undefined;
  if (stored.kind === "newer")
    return { kind: "newer", cause: `the backend at ${dirs.store} has the newer data format ${stored.format}` };
  if (distrusted?.backend === "diverged") return { kind: "diverged", cause: distrusted.cause, opens: false };
  if (stored.kind === "unusable") return { kind: "damaged", cause: stored.cause, opens: false };
  const verdict = distrusted?.backend === "damaged" ? distrusted : fault?.isHidden ? fault : undefined;
  if (verdict !== undefined) return { kind: "damaged", cause: verdict.cause, opens: false };
  const { index } = stored.kind === "usable" ? stored.position : beginning;
  // Without its WAL, nothing shows that an empty backend belongs to a member that had no data.
  const begin = found.kind === "usable" ? found.begin : Number(found.kind === "broken");
  const isBehind = index < begin && !(await new StoreFiles(disk, { dir: dirs.snap, clock }).has(begin));
  if (stored.kind === "usable" && stored.damage !== undefined) {
    return { kind: "damaged", cause: stored.damage, opens: !isBehind && fault?.isFatal !== true };
  }
  if (!isBehind) return { kind: "intact", index };
  const gap = found.kind === "usable" ? `, but the WAL starts after index ${begin}` : "";
  let cause = `the backend at ${dirs.store} is at index ${index}${gap}`;
  for (const path of listAsidePaths(dirs.store))
    if (await disk.exists(path)) cause += ` (an earlier backend is in ${path})`;
  return { kind: "behind", index, cause };
}

interface Damage extends InspectionDeps {
  readonly found: FoundLog;
  readonly stored: InspectedBackend;
  readonly backend: BackendState;
  /** What is wrong with the WAL. */
  readonly cause: string | undefined;
  readonly isLogLost: boolean;
}

async function inspectDamage(damage: Damage): Promise<Inspection> {
  const { record, found, stored, backend, cause, isLogLost } = damage;
  const usable = found.kind === "usable" ? found : undefined;
  const inBackend = stored.kind === "usable" ? stored.position : beginning;
  const { index, term } =
    usable !== undefined && inBackend.index < usable.begin ? usable.wal.contents.start : inBackend;
  const start = { index, term };
  const readable = await readLogAfter(start, damage);
  const loss = cause === undefined ? "none" : isLogLost ? "entries" : readable.loss;
  const log: LogState =
    cause === undefined
      ? { kind: "intact" }
      : { kind: "damaged", cause, loss, opens: usable !== undefined && !isLogLost };
  const reachesBackend =
    usable !== undefined && usable.wal.contents.start.index + usable.wal.contents.entries.length >= index;
  const replayable =
    reachesBackend && backend.kind !== "intact" ? await findReplayable(damage, usable.begin) : undefined;
  const known = findMembers(damage, {
    ...readable,
    isInBackend: index > 0 && index === inBackend.index,
  });
  const { members = [], isChanging } = known ?? {};
  const ids = known && (await findIds(damage));
  const locate = (at: number): EntryPosition => ({ index: at, term: readable.entries[at - index - 1]?.term ?? term });
  const last = locate(index + readable.entries.length);
  const replaysFrom = backend.kind === "behind" ? backend.index : backend.kind === "damaged" ? 0 : -1;
  const position: DataPosition | undefined = ids && {
    ...ids,
    voters: isChanging ? undefined : formatVoters(members),
    role: "waiting",
    term: Math.max(readable.hardState.term, last.term),
    last,
    commit: locate(readable.hardState.commit),
    hasAllEntries: (loss === "none" || loss === "vote") && last.term >= (record.state.rebuilt?.term ?? 0),
    hasBackend: backend.kind === "intact" || (replayable !== undefined && replayable.fromIndex <= replaysFrom),
    acceptedIndexes: await listAcceptedLosses(damage.disk, record.dir),
    canRaise: true,
  };
  const own = members.find(({ id, name }) =>
    ids === undefined ? name === damage.name : formatHexId(id) === ids.memberId,
  );
  const others = members.filter((member) => member !== own);
  const space = { backendBytes: stored.bytes, freeBytes: await findRepairSpace(damage) };
  return {
    found,
    log,
    backend,
    replayable,
    position,
    others,
    isLearner: own?.isLearner === true,
    hardState: readable.hardState,
    ...space,
  };
}

/** Damage can hide members, so the remains of a list never show that a member is alone. */
function findMembers(
  { found, stored, expected, record, fault }: Damage,
  { entries, hardState: { commit }, isInBackend }: ReadableLog & { readonly isInBackend: boolean },
): ReturnType<typeof applyChanges> | undefined {
  const inBackend = listStoredMembers(stored);
  if (isInBackend) return applyChanges(inBackend, { entries, commit });
  const snapshot = found.kind === "usable" ? found.snapshot : undefined;
  const inLog = applyChanges(snapshot === undefined ? [] : decodeV2State(snapshot.data).members, { entries, commit });
  if (found.kind === "usable" && commit > 0) return inLog;
  const noted = (record.state.pending?.peers ?? fault?.peers ?? []).map(toMember);
  const members = [inBackend, inLog.members, expected].find(({ length }) => length > 1) ?? noted;
  return members.length === 0 ? undefined : { members, isChanging: false };
}

function toMember(urls: PeerAddresses): ClusterMember {
  return { id: 0n, name: urls.peerUrls.join(), clientUrls: [], isLearner: false, ...urls };
}

function listStoredMembers({ members }: InspectedBackend): ClusterMember[] {
  return members.map(({ value }) => decodeMember(value.toString()));
}

/** Recovers the IDs from local data only. In the cluster, the member's name may belong to a replacement by now. */
async function findIds({
  disk,
  clock,
  dirs,
  record: { state },
  found,
  stored,
  name,
}: Damage): Promise<Pick<DataPosition, "memberId" | "clusterId"> | undefined> {
  if (found.kind === "none") return state.pending?.kind === "log" ? state.pending.identity : undefined;
  const metadata = found.kind === "usable" ? found.wal.metadata : await salvageMetadata(disk, { dir: dirs.wal, clock });
  if (metadata !== undefined) {
    const { nodeId, clusterId } = etcdserverpb.Metadata.decode(metadata);
    return { memberId: formatHexId(nodeId), clusterId: formatHexId(clusterId) };
  }
  const named = listStoredMembers(stored).filter((member) => member.name === name);
  return named.length === 1 ? { memberId: formatHexId(named[0]!.id) } : undefined;
}

/** See `LocalFacts.freeBytes`. */
export async function findRepairSpace({ disk, dirs }: DataPlace): Promise<number> {
  let bytes = await disk.freeBytes((await disk.exists(dirs.store)) ? dirs.store : dirname(dirs.store));
  for (const path of [...listAsidePaths(dirs.store), ...listStaged(dirs)]) bytes += await measureTree(disk, path);
  return bytes;
}
