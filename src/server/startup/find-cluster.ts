// Finds the cluster of a member without data, over this machine's network.
import { createHash } from "node:crypto";
import { Resolver } from "node:dns/promises";
import { lookupHost } from "../../platform/address/index.ts";
import type { Clock, Logger } from "../../platform/base/index.ts";
import type { RunResolution } from "../../platform/config/index.ts";
import { lookupSrv } from "../../platform/dial/index.ts";
import { peersFilePath } from "../../store/datadir/layout/index.ts";
import { decodeMembers } from "../../store/membership/index.ts";
import { type BootstrapQueries, type FoundCluster, findCluster } from "../join/index.ts";
import { fetchMembers, fetchVersion, type PeerRoutes, peerDialer } from "../peer/index.ts";
import { readPeersFile } from "./peers-file.ts";

interface Network {
  readonly clock: Clock;
  readonly logger: Logger;
  /** TLS and the HTTP proxy for peer URLs. */
  readonly routes?: PeerRoutes;
  /** Queries SRV records. @default the DNS servers of this machine */
  readonly resolver?: Resolver;
}

/**
 * @throws {ConfigError} for settings that contradict each other or the cluster found
 */
export async function findClusterFor(
  resolution: RunResolution,
  { clock, logger, routes, resolver = new Resolver() }: Network,
): Promise<FoundCluster> {
  const dialer = peerDialer(routes);
  // The clock's timers do not keep the process alive, and between two attempts there is only a timer.
  const alive = setInterval(() => {}, 60_000);
  try {
    return await findCluster(resolution, {
      clock,
      logger,
      ...(await readPeersFile(resolution.settings)),
      peersFile: peersFilePath(resolution.settings.dataDir),
      peers: peerQueries({ clock, dial: dialer.dial }),
      lookupHost,
      lookupSrv: (name) => lookupSrv(name, resolver),
      sha1: (bytes) => createHash("sha1").update(bytes).digest(),
    });
  } finally {
    clearInterval(alive);
    dialer.close();
  }
}

function peerQueries(deps: Parameters<typeof fetchVersion>[1]): BootstrapQueries {
  return {
    async members(peerUrl, timeoutMs) {
      const { clusterId, membersJson } = await fetchMembers(peerUrl, { ...deps, timeoutMs });
      return { clusterId, members: decodeMembers(membersJson) };
    },
    async clusterVersion(peerUrl, timeoutMs) {
      return (await fetchVersion(peerUrl, { ...deps, timeoutMs })).cluster;
    },
  };
}
