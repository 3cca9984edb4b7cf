import type { Logger } from "../../platform/base/index.ts";
import { ListenError } from "../../platform/host/index.ts";
import type { ClusterMember } from "../core/index.ts";

interface OwnAddresses {
  readonly memberId: bigint;
  readonly members: readonly ClusterMember[];
  /** --initial-advertise-peer-urls */
  readonly advertised: readonly string[];
}

/**
 * Warns if the cluster has other peer URLs for this member than it advertises. As in etcd, the others use the cluster's
 * record until it is updated.
 */
export function warnReaddressed(own: OwnAddresses, logger: Logger): void {
  const { memberId, members, advertised } = own;
  const recorded = members.find(({ id }) => id === memberId)?.peerUrls ?? [];
  if (recorded.length === 0) return;
  if ([...recorded].sort().join() === [...advertised].sort().join()) return;
  const id = memberId.toString(16);
  logger.warn("the cluster knows this member by other peer URLs than it advertises", {
    "local-member-id": id,
    advertised,
    recorded,
    advice: `etcdctl member update ${id} --peer-urls=${advertised.join(",")}`,
  });
}

/** Adds the remedy for a member with data whose address is gone. The others would not learn of a changed setting. */
export function adviseMove(error: unknown, name: string): unknown {
  if (!(error instanceof ListenError) || error.code !== "EADDRNOTAVAIL") return error;
  const command = `etcdctl cluster move --offline ${name}=NEW-ADDRESS`;
  const advice = `if its address has changed, run ${command}, and list any other moved members too`;
  return new ListenError(`${error.message}; ${advice}`, error.code);
}
