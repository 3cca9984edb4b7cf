import { idText } from "../../base/index.ts";
import { encodeMembers } from "../../membership/index.ts";
import type { Cluster } from "../membership/cluster.ts";
import type { PeerServices } from "../peers/peers.ts";
import type { Member } from "./member.ts";

/** `member` is called with the first request that needs it. */
export function peerServices({
  member,
  cluster,
}: {
  member(): Member;
  readonly cluster: Cluster;
}): PeerServices {
  return {
    isRemoved: (id) => cluster.isRemoved(id),
    membersJson: () => encodeMembers(cluster.members()),
    clusterVersion: () => member().clusterVersion,
    serverVersion: () => member().apparentVersion,
    downgradeEnabled: () => member().downgrades.isAhead(),
    storageVersion: () => member().storageVersion ?? "unknown",
    renewLease: (leaseId) => member().leases.renewForPeer(leaseId),
    leaseTimeToLive: (lease) => member().leases.timeToLiveForPeer(lease),
    promote: async (learnerId) => encodeMembers(await member().members.promoteForPeer(learnerId)),
    hashKv: (revision) => member().hashForPeer(revision),
    state: () => {
      const { id, raft } = member();
      const { leader, lastTerm, lastIndex } = raft;
      const { revision } = member().header();
      return { member: idText(id), leader: idText(leader), lastTerm, lastIndex, revision };
    },
    copyStore: () => member().snapshots.open({ withV2: true }),
  };
}
