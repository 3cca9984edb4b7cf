// The survivor's part in a recovery.

import type { Settings } from "../../../platform/config/index.ts";
import { actAs } from "../../../platform/host/index.ts";
import {
  hostMarker,
  type RecoveryMarker,
  recoveryFormat,
  recoveryMarkerPath,
} from "../../../store/datadir/layout/index.ts";
import { recordChange } from "../../durable-changes.ts";
import type { MemberReport } from "../../observe/member-report.ts";
import { queryOwnViews } from "../../observe/peer-members.ts";
import type { Survivor } from "../../observe/survivors.ts";
import { pollUntil } from "../../poll.ts";
import { editSettings } from "../../settings/machine-config.ts";
import type { LocalOptions } from "../options.ts";
import type { Step } from "../steps.ts";
import type { Context } from "./context.ts";

/** How long the recovery marker stays valid after the command's wait for the restart has timed out. */
const markerMarginMs = 5 * 60_000;

const notForcing = new Map([["ETCD_FORCE_NEW_CLUSTER", "false"]]);

/** Restarts this machine's member as a cluster of one. It writes a marker file, which that start consumes. */
export interface ForceNewCluster {
  readonly kind: "force-new-cluster";
  readonly member: Survivor;
  /** The members that it removes. Survivors rejoin with new IDs. */
  readonly otherIds: readonly bigint[];
  readonly settings: Settings;
}

export interface WriteRecoveredCluster {
  readonly kind: "write-recovered-cluster";
  readonly initialCluster: string;
  readonly settings: Settings;
}

export async function forceNewClusterStep(planned: ForceNewCluster, context: Context): Promise<Step> {
  const { access, options, restarter } = context;
  const { member, settings } = planned;
  const path = recoveryMarkerPath(settings.dataDir);
  const request = hostMarker(path, { format: recoveryFormat });
  const { findDataOwner } = await import("../../../store/datadir/index.ts");
  const owner = await findDataOwner(settings.dataDir);
  return {
    text: `restart ${member.shown} as the only member, with all its data`,
    stops: restarter.findUnit(member),
    async run(reporter) {
      await stopForcing(settings, options);
      const marker = await createMarker(planned, options);
      if (marker !== "alone") {
        await actAs(owner, () => request.write(marker));
        recordChange(`${path} is written`);
        await restarter.restart(member, reporter);
      }
      await pollUntil({
        what: `${member.shown} to come back`,
        timeoutMs: options.waitMs,
        async poll() {
          if ((await queryOwnViews(settings)).some(({ members }) => members.length === 1)) return true;
          throw new Error("it has not started as the only member yet");
        },
      });
      await disarmLost(context);
      const [alone] = await access.waitUntilHealthy(options.waitMs);
      return `it is the leader, at revision ${alone!.status!.header!.revision}`;
    },
    async undo() {
      await actAs(owner, () => request.remove());
      return `the next start of ${member.name} does not force a new cluster`;
    },
  };
}

/**
 * Creates a marker with the member's last log position. It first waits until the member has no leader, because the log
 * can grow until then.
 * @returns "alone" if the restart of an interrupted run has taken effect since this run made its plan
 */
function createMarker(
  { member, settings }: ForceNewCluster,
  { now, waitMs }: LocalOptions,
): Promise<RecoveryMarker | "alone"> {
  return pollUntil<RecoveryMarker | "alone">({
    what: `${member.shown} to report that it has no leader`,
    timeoutMs: waitMs,
    async poll() {
      const [view] = await queryOwnViews(settings);
      if (view?.state === undefined) throw new Error("it does not respond");
      const { lastIndex, lastTerm, leader } = view.state;
      if (leader !== "0") return view.members.length === 1 ? "alone" : undefined;
      return { lastTerm, lastIndex, expiresAtMs: now().getTime() + waitMs + markerMarginMs };
    },
  });
}

/**
 * Turns off ETCD_FORCE_NEW_CLUSTER, which a recovery by hand may have left set. Every start with that setting removes
 * all other members.
 */
async function stopForcing(settings: Settings, { settingsFile }: LocalOptions): Promise<void> {
  if (settings.forceNewCluster) await (await editSettings(settingsFile, notForcing)).write();
}

function disarmLost({ access, options }: Context): Promise<boolean> {
  const poll = (): Promise<boolean> => access.disarmRemoved().then(() => true);
  return pollUntil({ what: "the recovered cluster to serve requests", timeoutMs: options.waitMs, poll });
}

export async function writeRecoveredClusterStep(
  { initialCluster, settings }: WriteRecoveredCluster,
  context: Context,
): Promise<Step> {
  const { access, options } = context;
  const file = options.settingsFile;
  const changes = new Map([
    ["ETCD_INITIAL_CLUSTER", initialCluster],
    ["ETCD_INITIAL_CLUSTER_STATE", "existing"],
  ]);
  if (settings.forceNewCluster) await editSettings(file, notForcing);
  // A member with data ignores these settings, so a recovery goes on if they cannot be edited.
  const config = await editSettings(file, changes).catch((error: Error) => error);
  return {
    text: config instanceof Error ? "check the recovered cluster" : `write the recovered cluster to ${config.path}`,
    async run(reporter) {
      await stopForcing(settings, options);
      // An interrupted run may have added a survivor that has not started yet.
      const isAwaited = ({ clientUrls }: MemberReport) => clientUrls.length === 0;
      await disarmLost(context);
      await access.waitUntilHealthy(options.waitMs, isAwaited);
      if (config instanceof Error) reporter.warn(`Set the initial cluster to ${initialCluster}: ${config.message}`);
      else await (await editSettings(file, changes)).write();
      return undefined;
    },
  };
}
