// Guards a start with --initial-cluster-state new and an empty data directory. The cluster may already be running, and
// this member may have lost its data.

import { includesUrl } from "../../platform/address/index.ts";
import { formatHexId, type Logger } from "../../platform/base/index.ts";
import { BootstrapError } from "./bootstrap-error.ts";
import type { BootstrapQueries, RunningCluster } from "./peer-queries.ts";

/**
 * Members of a new cluster are mostly not up yet; those without a response within this time are skipped (etcd:
 * bootstrapTimeout).
 */
const responseTimeoutMs = 1_000;

interface NewMember {
  readonly memberId: bigint;
  readonly ownPeerUrls: readonly string[];
  /** The peer URLs of all other members. */
  readonly peerUrls: readonly string[];
  /**
   * Whether the new cluster is meant to replace `running` at the same URLs.
   * @default never
   */
  isReplaced?(running: RunningCluster): boolean;
}

/**
 * A member that was removed and added again has a different ID than the settings yield, but the same peer URL.
 * @returns whether any other member has responded
 * @throws {BootstrapError} if a running member knows this one, either as one that has run before or as one that it
 * waits for.
 */
export async function rejectBootstrapped(
  { memberId, ownPeerUrls, peerUrls, isReplaced }: NewMember,
  { peers, logger }: { readonly peers: BootstrapQueries; readonly logger: Logger },
): Promise<boolean> {
  const responses = await Promise.allSettled(peerUrls.map((url) => peers.members(url, responseTimeoutMs)));
  const known = responses
    .flatMap((response) => (response.status === "fulfilled" ? [response.value] : []))
    .flatMap((running) => {
      const own = running.members.filter(
        (member) => member.id === memberId || member.peerUrls.some((url) => includesUrl(ownPeerUrls, url)),
      );
      // A member that was just added is meant to join, whatever its token.
      const hasRunThere = own.length > 0 && own.every(({ id, clientUrls }) => id !== memberId && clientUrls.length > 0);
      if (!hasRunThere || isReplaced?.(running) !== true) return own;
      logger.warn(
        "a cluster with another --initial-cluster-token has a member at this peer URL; starting a new cluster. To join the running one, add this member again and start it without data and with --initial-cluster-state existing",
        { "running-cluster-id": formatHexId(running.clusterId) },
      );
      return [];
    })
    .at(0);
  const answered = responses.filter(({ status }) => status === "fulfilled").length;
  logger.debug("queried the other members for this member", { asked: responses.length, answered });
  if (known === undefined) return answered > 0;
  if (known.clientUrls.length === 0) {
    if (known.id === memberId) return true;
    throw new BootstrapError(
      `Cannot start a new cluster: the cluster is already running and waits for this member, ${formatHexId(known.id)}; start it with --initial-cluster-state existing`,
    );
  }
  throw new BootstrapError(
    `Cannot start a new cluster: member ${formatHexId(known.id)} has already been bootstrapped; restore its data, or run "etcdctl init --replace ${known.name || "NAME"}"`,
  );
}
