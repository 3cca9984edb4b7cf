import { etcdError } from "../../../platform/base/index.ts";
import type { LeaderWatch } from "../consensus/leader-watch.ts";
import type { Cluster } from "../membership/cluster.ts";

interface TransferDeps {
  readonly ownId: bigint;
  readonly cluster: Pick<Cluster, "members">;
  readonly leaderWatch: LeaderWatch;
  /** Asks the raft node to transfer leadership; may fail silently. */
  transfer(target: bigint): void;
  readonly timeoutMs: number;
}

/**
 * Transfers leadership to another voter and waits until it is the leader.
 * @throws {EtcdError} NotLeader, BadLeaderTransferee, TimeoutLeaderTransfer
 */
export async function moveLeader(deps: TransferDeps, target: bigint): Promise<void> {
  const { ownId, cluster, leaderWatch, transfer, timeoutMs } = deps;
  if (leaderWatch.leader !== ownId) throw etcdError("NotLeader");
  const member = cluster.members().find(({ id }) => id === target);
  if (member === undefined || member.isLearner) throw etcdError("BadLeaderTransferee");
  transfer(target);
  const isMoved = await leaderWatch.until((leader) => leader === target, timeoutMs);
  if (!isMoved) throw etcdError("TimeoutLeaderTransfer");
}
