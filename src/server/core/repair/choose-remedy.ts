import type { DataPosition } from "../../peer/index.ts";
import type { ClusterFacts, Facts, Remedy } from "./facts.ts";
import { canElect, compareEntries, findCommonCommit, listOutdated, listPositions } from "./positions.ts";

/** The remedy that loses least, for a member that can get what it lacks neither from its files nor from the others. */
export function chooseRemedy(facts: Facts, cluster: ClusterFacts): Remedy {
  const members = cluster.peers.filter(({ position }) => position === "silent").map(({ member }) => member);
  const remedy = chooseAmongPresent(facts.position!, cluster);
  if (members.length === 0) return remedy;
  return { kind: "start", members, otherwise: remedy.kind === "doctor" ? { kind: "replace" } : remedy };
}

function chooseAmongPresent(own: DataPosition, cluster: ClusterFacts): Remedy {
  const { peers, quorum } = cluster;
  const all = [own, ...listPositions(peers)];
  // Nothing is given up while the others work or are about to, or while some of them cannot be compared.
  if (quorum === undefined ? canElect(cluster) : quorum.intact.length > 0) return { kind: "doctor" };
  if (peers.some(({ position }) => position === "unsupported")) {
    return {
      kind: "text",
      text: "recover the cluster on another member, which may lose writes: etcdctl cluster recover",
    };
  }
  const commit = findCommonCommit(own, cluster);
  const waitsForEntries = all.some(({ role, hasAllEntries }) => role === "waiting" && !hasAllEntries);
  if (commit !== undefined && own.role === "waiting" && (waitsForEntries || peers.length === 0))
    return { kind: "accept-loss", index: commit.index, outdated: listOutdated(cluster) };
  const isUsable = ({ role, hasBackend }: DataPosition): boolean => role !== "waiting" && hasBackend;
  // The IDs break ties, so that all members name the same one.
  const [best] = all.sort(
    (a, b) =>
      compareEntries(b.last, a.last) ||
      +isUsable(b) - +isUsable(a) ||
      +b.hasBackend - +a.hasBackend ||
      (a.memberId < b.memberId ? -1 : 1),
  );
  const at = peers.find(({ position }) => position === best)?.member;
  return at !== undefined && isUsable(best!)
    ? { kind: "recover", at, index: best!.last.index }
    : { kind: "salvage", at };
}
