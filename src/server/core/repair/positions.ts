// What the positions of the members show, for the parts of `decide`.
import type { ClusterMember } from "../../../store/membership/index.ts";
import type { DataPosition, EntryPosition } from "../../peer/index.ts";
import type { ClusterFacts, Obstacle, PeerFacts, Remedy } from "./facts.ts";

export function createObstacle(reason: string, remedy: Remedy): Obstacle {
  return { kind: "obstacle", reason, remedy };
}

export function isQuorum(count: number, voters: number): boolean {
  return 2 * count > voters;
}

/** Positive if a log that ends with `a` is more up to date, as in a raft election. */
export function compareEntries(a: EntryPosition, b: EntryPosition): number {
  return a.term - b.term || a.index - b.index;
}

/** The positions of those that have reported one. */
export function listPositions(peers: readonly PeerFacts[]): DataPosition[] {
  return peers.flatMap(({ position }) => (typeof position === "string" ? [] : position));
}

/** The members that have reported a position, and cannot apply an entry that raises the revision. */
export function listOutdated({ peers }: ClusterFacts): ClusterMember[] {
  return peers.filter(({ position }) => typeof position !== "string" && !position.canRaise).map(({ member }) => member);
}

export function listVoters({ peers }: ClusterFacts): PeerFacts[] {
  return peers.filter(({ member }) => !member.isLearner);
}

/** Whether all of these have responded, and know the same voters as this member. Otherwise one may have been missed. */
export function areAllKnown(own: DataPosition, peers: readonly PeerFacts[]): boolean {
  return peers.every(
    ({ position }) => typeof position !== "string" && own.voters !== undefined && position.voters === own.voters,
  );
}

/** Whether enough other voters run to elect a leader. */
export function canElect(cluster: ClusterFacts): boolean {
  const running = listVoters(cluster).filter(({ position }) =>
    typeof position === "string" ? position === "unsupported" : position.role !== "waiting",
  );
  return isQuorum(running.length, cluster.voters);
}

/** Whether a member's data includes a committed entry. */
export function includes({ commit, last }: DataPosition, entry: EntryPosition): boolean {
  return commit.index >= entry.index || (last.term === entry.term && last.index >= entry.index);
}

/**
 * The entry after which a cluster whose members wait for each other could continue: the last that any of them knows to
 * be committed. No member has applied a later one, so they cannot diverge. Undefined if that cannot be shown, or if
 * nobody can supply that entry.
 */
export function findCommonCommit(own: DataPosition, cluster: ClusterFacts): EntryPosition | undefined {
  if (!areAllKnown(own, cluster.peers) || canElect(cluster) || (own.clusterId ?? cluster.clusterId) === undefined)
    return undefined;
  const all = [own, ...listPositions(cluster.peers)];
  if (all.some(({ role }) => role === "leader")) return undefined;
  const { commit } = all.reduce((a, b) => (b.commit.index > a.commit.index ? b : a));
  const supplies = (one: DataPosition): boolean =>
    one.commit.index === commit.index && (one.role === "waiting" ? one.hasBackend : one.store !== undefined);
  const needsNothing = (one: DataPosition): boolean =>
    one.role !== "waiting" || (one.hasBackend && includes(one, commit));
  return commit.index > 0 && (all.some(supplies) || all.every(needsNothing)) ? commit : undefined;
}
