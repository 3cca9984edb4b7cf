// A member's response to another one that checks or repairs its data.
import { etcdError, formatHexId } from "../../../platform/base/index.ts";
import { EntryType, noMember, type RaftNode } from "../../../raft/index.ts";
import { encodeMembers } from "../../../store/membership/index.ts";
import type { Store } from "../../../store/mvcc/index.ts";
import { encodeSnapshot } from "../../../store/wal/index.ts";
import type { DataPosition, DataQuery, DataReport } from "../../peer/index.ts";
import type { EntryApplier } from "../consensus/entry-applier.ts";
import type { ReadBarrier } from "../consensus/read-barrier.ts";
import type { Cluster } from "../membership/cluster.ts";
import { formatVoters } from "../membership/known-members.ts";
import type { MemberIdentity } from "../options/member-deps.ts";
import type { AppliedWait } from "../state-machine/applied-wait.ts";
import type { LiveState } from "../state-machine/live-state.ts";
import type { Repair } from "./repair.ts";

interface DataReportDeps {
  readonly identity: MemberIdentity;
  readonly raft: RaftNode;
  readonly barrier: ReadBarrier;
  readonly applier: EntryApplier;
  readonly appliedWait: AppliedWait;
  readonly cluster: Cluster;
  readonly state: LiveState;
  readonly timeoutMs: number;
}

/**
 * The report is linearizable: it includes everything that was committed before the query.
 * @throws {EtcdError} without a quorum
 */
export async function reportData(query: DataQuery, deps: DataReportDeps): Promise<DataReport> {
  const { identity, raft, barrier, cluster, state } = deps;
  if (raft.leader === noMember) throw etcdError("NoLeader");
  await barrier.wait();
  const snapshot = query.withSnapshot && raft.role === "leader" ? await snapshotWholeLog(deps) : undefined;
  return {
    memberId: formatHexId(identity.memberId),
    clusterId: formatHexId(identity.clusterId),
    term: raft.term,
    revision: state.store.currentRevision,
    compactRevision: state.store.compactRevision,
    members: encodeMembers(cluster.members()),
    isDamaged: state.backend.damage !== undefined,
    snapshot,
    hash: query.hashRevision === undefined ? undefined : await hashAt(state.store, query.hashRevision),
  };
}

export function reportPosition(
  deps: Pick<DataReportDeps, "identity" | "raft" | "cluster" | "state"> & { readonly repair?: Repair },
): DataPosition {
  const { identity, raft, cluster, state, repair } = deps;
  const locate = (index: number): DataPosition["last"] => ({ index, term: raft.termOf(index) ?? 0 });
  const { consistentIndex, damage } = state.backend;
  const last = locate(raft.lastIndex);
  const firstUnapplied = Math.max(raft.appliedIndex + 1, raft.firstIndex);
  const unapplied = raft.entries(firstUnapplied, last.index + 1, Number.POSITIVE_INFINITY);
  return {
    memberId: formatHexId(identity.memberId),
    clusterId: formatHexId(identity.clusterId),
    voters: unapplied.every(({ type }) => type === EntryType.normal) ? formatVoters(cluster.members()) : undefined,
    role: raft.role === "leader" ? "leader" : "running",
    term: raft.term,
    last,
    commit: consistentIndex.index > raft.committedIndex ? consistentIndex : locate(raft.committedIndex),
    hasAllEntries: last.term >= (repair?.record.state.rebuilt?.term ?? 0),
    hasBackend: damage === undefined,
    store: damage === undefined ? { index: consistentIndex.index, bytes: state.store.sizeBytes } : undefined,
    acceptedIndexes: repair?.acceptedIndexes ?? [],
    canRaise: true,
  };
}

/** A raft snapshot that includes every entry which this leader has sent to anybody so far. */
async function snapshotWholeLog({ raft, appliedWait, applier, cluster, timeoutMs }: DataReportDeps): Promise<string> {
  const { term, lastIndex } = raft;
  if (!(await appliedWait.reach(lastIndex, timeoutMs))) throw etcdError("Timeout");
  if (raft.term !== term) throw etcdError("LeaderChanged");
  const metadata = { index: applier.applied, term, confState: raft.confState() };
  return encodeSnapshot({ data: cluster.v2State(), metadata }).toString("base64");
}

/**
 * Hashes the keys at `revision`. Returns undefined if the revision is compacted or cannot be read. Any damage found
 * while hashing is recorded in the backend.
 */
export async function hashAt(store: Store, revision: number): Promise<DataReport["hash"]> {
  // Such a hash is not comparable: as in upstream, the hash of a store without keys includes the records that the
  // compaction has yet to remove.
  if (store.keyCount === 0 && store.isCompactionPending) return undefined;
  // Revision 0 means the current revision. If that is also the compact revision, requesting it by number would return a
  // cached hash that the store loses at its next start.
  const requested = revision === store.currentRevision ? 0 : revision;
  const found = await store.hashKv(requested, { isBackground: true }).catch(() => undefined);
  return found && { value: found.hash, compactRevision: found.compactRevision };
}
