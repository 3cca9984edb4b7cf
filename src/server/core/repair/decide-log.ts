// Decides about a damaged WAL. It may have held a vote or an acknowledged entry, so the member takes no part in raft
// until it can show that both are safe:
//
// - Votes. A candidate stores its term before it asks for votes. So every voter is queried, not only a majority, and
//   the new WAL counts as having voted in the highest of their terms. A voter that waits for a repair is no candidate.
// - Entries. A leader has every entry that is or can become committed. Without a leader, each committed entry is on a
//   quorum. So if the logs that may lack entries are no quorum, the most up-to-date of the others has all of them.
import type { DataPosition } from "../../peer/index.ts";
import { chooseRemedy } from "./choose-remedy.ts";
import type { BackendState, ClusterFacts, Facts, LogStep, Obstacle } from "./facts.ts";
import {
  areAllKnown,
  canElect,
  compareEntries,
  createObstacle,
  findCommonCommit,
  includes,
  isQuorum,
  listOutdated,
  listPositions,
  listVoters,
} from "./positions.ts";
import { formatNames } from "./survey.ts";

export function planLog(facts: Facts, cluster: ClusterFacts): LogStep | Obstacle {
  const { log, isAutomatic, forcedBy } = facts;
  if (log.kind !== "damaged") return { kind: "keep" };
  const own = facts.position!;
  const hasIds = (own.clusterId ?? cluster.clusterId) !== undefined;
  if (log.loss === "none" && isAutomatic && hasIds) return { kind: "rewrite", term: undefined, indexMin: 0 };
  const isManual = !isAutomatic || cluster.isMixed;
  const isAlone = cluster.peers.length === 0;
  // The vote of a single member does not matter, and a WAL that merely ends early has nothing more to give.
  const isHarmless = isAlone && log.loss !== "entries";
  if (log.opens && (!isAutomatic || forcedBy === "flag" || isHarmless)) return { kind: "keep" };
  // Upstream members report no position, so beside them nothing can be shown to be safe.
  const step = (hasIds && !isManual ? proveSafe(own, facts.backend, cluster) : undefined) ?? acceptLoss(own, cluster);
  if (step !== undefined) return step;
  const remedy = chooseRemedy(facts, cluster);
  if (isAlone) return createObstacle("the WAL may have lost acknowledged writes", remedy);
  if (isManual) {
    const reason = isAutomatic ? "not all members support automatic repair" : "automatic repair is off";
    return createObstacle(reason, canElect(cluster) ? { kind: "replace" } : remedy);
  }
  const silent = cluster.peers.filter(({ position }) => position === "silent").map(({ member }) => member);
  if (silent.length > 0) return createObstacle(`its repair waits for ${formatNames(silent)}`, remedy);
  const reason = canElect(cluster)
    ? "its repair waits for a leader among the other members"
    : "too few members are intact to elect a leader";
  return createObstacle(reason, remedy);
}

function proveSafe(own: DataPosition, backend: BackendState, cluster: ClusterFacts): LogStep | undefined {
  const leader = cluster.quorum?.leader;
  if (leader !== undefined)
    return { kind: "rewrite", term: leader.term, indexMin: includes(own, leader) ? 0 : leader.index };
  const voters = listVoters(cluster);
  if (!areAllKnown(own, voters)) return undefined;
  // A single voter's entries reach its learners before its own disk, so it skips the term that it may have lost.
  const term = findHighestTerm(own, cluster) + (voters.length === 0 ? 1 : 0);
  const complete = listPositions(voters).filter(({ hasAllEntries }) => hasAllEntries);
  if (own.hasAllEntries) return { kind: "rewrite", term, indexMin: 0 };
  if (isQuorum(cluster.voters - complete.length, cluster.voters)) return undefined;
  if (complete.every(({ last }) => compareEntries(own.last, last) >= 0)) return { kind: "rewrite", term, indexMin: 0 };
  if (cluster.voters !== 2 || voters.length !== 1) return undefined;
  // Of two voters, neither is elected without the other, so the complete log wins. The new term ends a leadership that
  // counts on the lost entries. A member that has lost its backend too would catch up through earlier configurations,
  // and elect itself in one where it was the only voter. So it takes a copy.
  const { commit } = complete[0]!;
  const knowsMembers = (backend.kind === "intact" && backend.index > 0) || includes(own, commit);
  return { kind: "rewrite", term: term + 1, indexMin: knowsMembers ? 0 : commit.index, incomplete: {} };
}

/** The operator's consent on one member applies to all that wait with it. Any later commit makes it void. */
function acceptLoss(own: DataPosition, cluster: ClusterFacts): LogStep | undefined {
  const commit = findCommonCommit(own, cluster);
  const all = [own, ...listPositions(cluster.peers)];
  if (commit === undefined || !all.some(({ acceptedIndexes }) => acceptedIndexes.includes(commit.index)))
    return undefined;
  const indexMin = includes(own, commit) ? 0 : commit.index;
  return {
    kind: "rewrite",
    term: findHighestTerm(own, cluster) + 1,
    indexMin,
    incomplete: { acceptedIndex: commit.index, raisesRevision: listOutdated(cluster).length === 0 },
  };
}

function findHighestTerm(own: DataPosition, { peers }: ClusterFacts): number {
  return Math.max(own.term, ...listPositions(peers).map(({ term }) => term));
}
