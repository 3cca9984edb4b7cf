// Replaces a WAL that may have lost votes or acknowledged entries. The member takes no part in raft until it has a WAL
// that promises at least as much as the lost one:
//
// - Entries. A leader has every entry that is or can become committed, and knows no acknowledgement beyond its last
//   one. The new WAL begins with a snapshot of all of them.
// - Votes. A candidate stores its term before it asks for votes. So every voter is asked, not only a majority, and the
//   new WAL counts as having voted in the highest of their terms. A voter under repair is no candidate.
import { formatHexId, parseHexId } from "../../../platform/base/index.ts";
import type { Snapshot } from "../../../raft/index.ts";
import type { Backend } from "../../../store/backend/index.ts";
import { type ClusterMember, loadMembership } from "../../../store/membership/index.ts";
import { moveLogAside, readSnapshot, salvageMetadata, WalCorruptionError } from "../../../store/wal/index.ts";
import { etcdserverpb } from "../../../wire/protobuf/index.ts";
import type { OpenedLog } from "../consensus/opened-log.ts";
import type { MemberDeps, MemberIdentity } from "../options/member-deps.ts";
import type { MemberOptions } from "../options/member-options.ts";
import { listAddresses } from "../repair/data-fault.ts";
import type { Repair } from "../repair/repair.ts";
import { formatNames, type Surveyor, surveyCluster } from "../repair/survey.ts";
import { continueAfter } from "./log-and-store.ts";
import { createLog, openMemberLog } from "./open-log.ts";
import { removedError, StartError } from "./start-error.ts";

interface LogBeginning {
  readonly identity: MemberIdentity;
  readonly snapshot: Snapshot;
}

/** Like `openMemberLog`, but a WAL that has lost something is rebuilt if the other members make that safe. */
export async function openOrRebuildLog(options: MemberOptions, deps: MemberDeps, repair: Repair): Promise<OpenedLog> {
  const { journal } = repair;
  const { dirs, fault } = repair.deps;
  let cause = journal.pending?.isLogLost ? journal.pending.cause : undefined;
  if (cause === undefined) {
    // Entries are applied only after they are synced, so the WAL must reach the backend's consistent index. That does
    // not hold during a repair, when the backend may have been fetched from another member.
    const syncedIndex = journal.pending === undefined ? deps.backend.consistentIndex.index : 0;
    try {
      return await openMemberLog(options, { ...deps, syncedIndex }, dirs);
    } catch (error) {
      if (!(error instanceof WalCorruptionError)) throw error;
      cause = error.message;
    }
  }
  const beginning = await findBeginning(options, { backend: deps.backend, repair, cause });
  if (beginning !== undefined) await writeLog(beginning, repair);
  if (journal.pending?.isLogLost) await journal.update({ isLogLost: false, identity: undefined });
  // A WAL that lacks acknowledged entries would open, but the member would stop again at the next heartbeat.
  if (beginning === undefined && fault?.kind === "log") {
    await journal.clearPending();
    throw new StartError(`${cause}; replace the member`);
  }
  return openMemberLog(options, deps, dirs);
}

/** Waits until a leader supplies the snapshot for the new WAL. Returns undefined if the WAL may not be rebuilt. */
async function findBeginning(
  options: MemberOptions,
  { backend, repair, cause }: { readonly backend: Backend; readonly repair: Repair; readonly cause: string },
): Promise<LogBeginning | undefined> {
  const { pending } = repair.journal;
  const isUnderWay = pending?.identity !== undefined;
  if (!isUnderWay && (!repair.deps.isAutomatic || options.forceNewCluster !== undefined)) return undefined;
  // Damage of the backend is dealt with later.
  const stored = (await loadMembership({ backend }).catch(() => undefined))?.members() ?? [];
  const own = await findIdentity(repair, stored);
  if (own === undefined) return undefined;
  const known = stored.length > 0 ? stored : options.join?.members;
  const others =
    known?.filter(({ id }) => id !== own.memberId) ??
    options.initialCluster.filter(({ name }) => name !== options.name);
  const peers = pending?.peers.length ? pending.peers : listAddresses(others);
  // A rebuild needs a leader among the other members, and in a cluster of two voters the other voter cannot be elected
  // alone. A learner's vote is not needed, so one peer is enough for it.
  const isLearner = known?.find(({ id }) => id === own.memberId)?.isLearner === true;
  if (!isUnderWay && peers.length < (isLearner ? 1 : 2)) return undefined;
  await repair.begin({ kind: "log", cause, peers });
  for (let attempt = 0; ; attempt++) {
    const survey = await surveyCluster(peers, { ...own, sources: repair.deps.sources, query: { withSnapshot: true } });
    if (survey === "mixed" && !isUnderWay) return undefined;
    let lacking = "a leader among the other members";
    if (typeof survey !== "string") {
      if (survey.own === undefined) throw removedError(own.memberId);
      const reports = survey.respondents.map(({ report }) => report);
      const leader = reports.find(({ snapshot, term }) => snapshot && reports.every((one) => one.term <= term));
      if (survey.silent.length > 0) lacking = formatNames(survey.silent);
      else if (leader?.sendsStore === false) lacking = "peer certificates, which it needs with users enabled";
      // The member list must be unchanged, or the survey may have missed a voter.
      else if (leader !== undefined && leader.members === survey.members) {
        const identity = { memberId: own.memberId, clusterId: parseHexId(leader.clusterId)! };
        return { identity, snapshot: readSnapshot(Buffer.from(leader.snapshot!, "base64")) };
      }
    }
    await repair.waitFor(lacking, attempt);
  }
}

/** Recovers this member's ID from local data only. In the cluster, its name may belong to a replacement by now. */
async function findIdentity(
  { journal, deps }: Repair,
  stored: readonly ClusterMember[],
): Promise<Omit<Surveyor, "sources"> | undefined> {
  const noted = journal.pending?.identity;
  if (noted !== undefined) return { memberId: parseHexId(noted.memberId)!, clusterId: parseHexId(noted.clusterId) };
  const metadata = await salvageMetadata(deps.disk, { dir: deps.dirs.wal, clock: deps.clock });
  if (metadata !== undefined) {
    const { nodeId, clusterId } = etcdserverpb.Metadata.decode(metadata);
    return { memberId: nodeId, clusterId };
  }
  const named = stored.filter(({ name }) => name === deps.name);
  return named.length === 1 ? { memberId: named[0]!.id, clusterId: undefined } : undefined;
}

async function writeLog({ identity, snapshot }: LogBeginning, { journal, deps }: Repair): Promise<void> {
  const { disk, dirs, logger } = deps;
  const { memberId, clusterId } = identity;
  await journal.update({ identity: { memberId: formatHexId(memberId), clusterId: formatHexId(clusterId) } });
  await moveLogAside(disk, dirs);
  const log = await createLog({ ...deps, walDir: dirs.wal, snapDir: dirs.snap, onWrite: () => undefined }, identity);
  const { index, term } = snapshot.metadata;
  // A vote for itself keeps the member from voting for anybody else in this term.
  await continueAfter(log, { snapshot, hardState: { term, vote: memberId, commit: index } });
  await log.wal.close();
  logger.warn("rebuilt the WAL from the leader's", { index, term });
}
