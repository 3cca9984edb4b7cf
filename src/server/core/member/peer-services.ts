import { formatHexId } from "../../../platform/base/index.ts";
import { encodeMembers } from "../../../store/membership/index.ts";
import { V2Error } from "../../../store/v2store/index.ts";
import type { DataPosition, DataQuery, DataReport, PeerCaller, QuotaReport } from "../../peer/index.ts";
import type { Cluster } from "../membership/cluster.ts";
import type { PeerServices } from "../peers/peers.ts";
import type { Member } from "./member.ts";

interface PeerServicesDeps {
  /** Returns the member. It is not called until a request needs the member. */
  member(): Member;
  readonly cluster: Cluster;
  reportData(query: DataQuery): Promise<DataReport>;
  reportPosition(): DataPosition;
  reportQuota?(): QuotaReport | undefined;
}

export function peerServices(deps: PeerServicesDeps): PeerServices {
  const { member, cluster, reportData, reportPosition } = deps;
  return {
    isRemoved: (id) => cluster.isRemoved(id),
    membersJson: () => encodeMembers(cluster.committedMembers()),
    clusterVersion: () => member().status.clusterVersion,
    serverVersion: () => member().status.apparentVersion,
    downgradeEnabled: () => member().downgrades.isAhead(),
    storageVersion: () => member().status.storageVersion ?? "unknown",
    renewLease: (leaseId) => member().leases.renewForPeer(leaseId),
    renewLeases: (leaseIds, confirmedIndex) => member().leases.renewBatchForPeer(leaseIds, confirmedIndex),
    leaseTimeToLive: (lease) => member().leases.timeToLiveForPeer(lease),
    promote: async (learnerId, caller = { isMember: false, token: undefined }) => {
      const { users } = member();
      // The follower may have applied the login before this member.
      if (users.isAuthEnabled) await users.whenKnown(caller.token);
      requireAdministrator(member(), caller);
      return encodeMembers(await member().members.promoteForPeer(learnerId));
    },
    hashKv: (revision) => member().storage.hashForPeer(revision),
    state: () => {
      const { id, raft } = member();
      const { leader, lastTerm, lastIndex } = raft;
      const { revision } = member().header();
      const quota = deps.reportQuota?.();
      return {
        member: formatHexId(id),
        leader: formatHexId(leader),
        lastTerm,
        lastIndex,
        revision,
        ...(quota && { quota }),
      };
    },
    reportData,
    reportPosition,
    copyStore: () => member().snapshots.open({ withV2: true }),
    isAuthEnabled: () => member().users.isAuthEnabled || isV2AuthEnabled(member()),
  };
}

/**
 * Operations that need the root role on the client port need it on the peer port too. A peer with a member's
 * certificate is trusted, since it may send any raft message.
 * @throws {EtcdError} unless authentication is disabled, the caller is a member, or its token is that of an
 * administrator
 */
function requireAdministrator({ users }: Member, { isMember, token }: PeerCaller): void {
  if (isMember || !users.isAuthEnabled) return;
  users.check(users.identify({ token, commonName: () => undefined }), { to: "administer" });
}

function isV2AuthEnabled({ v2 }: Member): boolean {
  try {
    return v2.read("/2/enabled", { isRecursive: false, isSorted: false }).value === "true";
  } catch (error) {
    if (error instanceof V2Error) return false;
    throw error;
  }
}
