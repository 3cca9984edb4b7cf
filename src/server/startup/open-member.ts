import { createHash } from "node:crypto";
import { type Clock, withReadRetries } from "../../platform/base/index.ts";
import type { Settings } from "../../platform/config/index.ts";
import {
  hostDisk,
  type Log,
  type Metrics,
  RealRandom,
  type SystemdNotify,
  withoutFsync,
} from "../../platform/host/index.ts";
import { memberPaths } from "../../store/datadir/layout/index.ts";
import type { MemberCerts } from "../certs/index.ts";
import { type DataFault, type RunningMember, startMember } from "../core/index.ts";
import type { FoundCluster } from "../join/index.ts";
import type { MemberTls } from "../process/index.ts";
import type { PeerComparison } from "./conditions/peer-comparison.ts";
import { connectPeers } from "./connect-peers.ts";
import type { Listeners } from "./listeners.ts";
import { memberOptions } from "./member-options.ts";
import type { MovedMembers } from "./moved-members.ts";
import { openCredentials } from "./open-credentials.ts";
import { openRepair } from "./open-repair.ts";

/** Starts a member on this machine's disk and network. The simulator calls `startMember` with its own instead. */
export async function openMember(
  settings: Settings,
  deps: {
    readonly clock: Clock;
    readonly log: Log;
    readonly metrics: Metrics;
    readonly listeners: Listeners;
    readonly tls: MemberTls;
    readonly certs: MemberCerts | undefined;
    readonly probes: PeerComparison;
    readonly moved: MovedMembers | undefined;
    readonly found: FoundCluster | undefined;
    readonly notify: SystemdNotify;
    readonly fault: DataFault | undefined;
    fatal(error: unknown): never;
  },
): Promise<RunningMember> {
  const logger = deps.log.logger("server");
  const credentials = await openCredentials(settings, { clock: deps.clock, logger });
  const syncedDisk = withReadRetries(hostDisk({ hasCachedReads: true }), deps.clock);
  const disk = settings.unsafeNoFsync ? withoutFsync(syncedDisk) : syncedDisk;
  const dirs = memberPaths(settings.dataDir, settings.walDir);
  const { repair, openBackend } = openRepair(settings, { ...deps, dirs, disk, logger });
  const recovery = { peerUrls: settings.initialAdvertisePeerUrls.map(({ href }) => href) };
  return startMember(
    { ...memberOptions(settings, deps.found), recovery },
    {
      ...deps,
      random: new RealRandom(),
      disk,
      logger,
      openBackend,
      repair,
      connect: connectPeers(settings, deps),
      sha1: (bytes) => createHash("sha1").update(bytes).digest(),
      credentials,
    },
    dirs,
  );
}
