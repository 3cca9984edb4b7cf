// etcdctl cluster recover: the quorum is permanently lost, and the survivor with the most data continues the cluster.

import { readFile, rm } from "node:fs/promises";
import type { Settings } from "../../platform/config/index.ts";
import {
  actAs,
  hostMarker,
  type RecoveryMarker,
  recoveryFormat,
  recoveryMarkerPath,
  replaceFile,
} from "../../platform/host/index.ts";
import { loadMachineId } from "../certs/machine-id.ts";
import type { ConnectOptions } from "../connection.ts";
import { recordChange } from "../durable-changes.ts";
import { AdminError } from "../error.ts";
import type { MemberReport } from "../observe/member-report.ts";
import { queryOwnViews } from "../observe/peer-members.ts";
import {
  awaitVoteRequests,
  isAhead,
  type LogEnd,
  type Survey,
  type Survivor,
  surveyFrom,
} from "../observe/survivors.ts";
import { getPeerTls, queryPeerState } from "../peer-queries.ts";
import { pollUntil } from "../poll.ts";
import { editSettings } from "../settings/machine-config.ts";
import { revokeFormerStep } from "./actions/revoke.ts";
import { writeJoinFilesStep } from "./actions/write-join-files.ts";
import { addMemberStep } from "./add-member.ts";
import { ClusterAccess } from "./cluster-access.ts";
import { formatPeerUrl, type JoinFile, movedFile } from "./join-file.ts";
import { toNewMember } from "./machine-files.ts";
import type { JoinFileOptions } from "./options.ts";
import { rejoinUpstreamSteps, type UpstreamMember } from "./recover-upstream.ts";
import { createRestarter, type RestarterOptions } from "./restarter.ts";
import type { Step, Task } from "./steps.ts";

/** How long the recovery marker stays valid after the command's wait for the restart has timed out. */
const markerMarginMs = 5 * 60_000;

const notForcing = new Map([["ETCD_FORCE_NEW_CLUSTER", "false"]]);

/** What an interrupted recovery still has to do. */
interface RecoveryState {
  readonly others: readonly JoinFile[];
  /** Absent in the state files of older releases. */
  readonly upstream?: readonly UpstreamMember[];
  /** The names of the members that are permanently removed. Absent in the state files of older releases. */
  readonly removed?: readonly string[];
}

interface RecoverOptions extends JoinFileOptions, RestarterOptions {
  /** The contents of the settings file. */
  readonly settings: Settings;
  /** The data directory of the survivors that rejoin. */
  readonly dataDir: string;
  /** Names of survivors to remove without comparing their logs. */
  readonly without: readonly string[];
}

interface Context {
  readonly options: RecoverOptions;
  readonly access: ClusterAccess;
  readonly own: Survivor;
  /** Where this machine's member responds. */
  readonly peerUrl: string;
  readonly statePath: string;
  readonly note: RecoveryState;
  /** The appliances of the recovered cluster, each in the form `m1=http://10.0.0.1:2380`. */
  readonly appliances: readonly string[];
}

/** @throws {AdminError} */
export async function planRecovery(connect: ConnectOptions, options: RecoverOptions): Promise<Task> {
  const { dataDir, settings, settingsFile: file, waitMs, without } = options;
  const survey = await surveyFrom(settings);
  const { members, own, state } = survey;
  const statePath = `${file}.recovering`;
  const begun = await readRecoveryState(statePath);
  // After its restart, this member is either the only member or in a cluster that has a leader again.
  const isBegun = begun !== undefined && (members.length === 1 || state.leader !== "0");
  const isKept = ({ has, name }: Survivor) => has !== "lost" && !without.includes(name);
  if (!isBegun) {
    if (state.leader !== "0" && members.every(({ has }) => has !== "lost")) {
      return { title: "the cluster has a leader, and all its members respond", notes: [], steps: [] };
    }
    checkQuorumLost(members);
    const timeouts = { isAwaited: isKept, timeoutMs: waitMs };
    checkMostUpToDate(await awaitVoteRequests(survey, settings, timeouts), isKept);
  }
  const kept = members.filter((member) => member.id !== own.id && isKept(member));
  const lostMembers = members.filter((member) => !isKept(member));
  const lost = lostMembers.map(({ shown }) => shown);
  const note = isBegun
    ? begun
    : { ...buildRecoveryState(kept, own, dataDir), removed: lostMembers.map(({ name }) => name) };
  // Only this member is contacted, because the other survivors still have the old membership.
  const alone = { ...connect.clientOptions, endpoints: own.clientUrls };
  const access = new ClusterAccess({ ...connect, clientOptions: alone });
  const appliances = [
    ...own.peerUrls.map((peerUrl) => `${own.name}=${peerUrl}`),
    ...note.others.map((other) => `${other.name}=${formatPeerUrl(other)}`),
  ];
  const context = { options, access, own, peerUrl: survey.peerUrl, statePath, note, appliances };
  const { others, upstream = [], removed = [] } = note;
  const machineId = await loadMachineId(settings.certFile);
  return {
    title: `Recover the cluster from ${own.shown}, which has revision ${state.revision}`,
    notes: isBegun
      ? ["resuming an interrupted recovery"]
      : [`these members are permanently removed; never restart them with their old data: ${lost.join(", ")}`],
    steps: [
      ...(isBegun ? [] : [await forceNewClusterStep(context)]),
      await writeClusterStep(context),
      ...(machineId === undefined || removed.length === 0
        ? []
        : [revokeFormerStep({ kind: "revoke-former", names: removed, machineId }, { options })]),
      ...(others.length === 0
        ? []
        : [await writeJoinFilesStep({ ...options, files: others, hasOwn: true }, { options })]),
      ...others.map((one) => addMemberStep(access, toNewMember(options, one), waitMs)),
      ...rejoinUpstreamSteps(access, { members: upstream, present: appliances, timeoutMs: waitMs }),
    ],
    cleanUp: () => rm(statePath, { force: true }),
  };
}

function buildRecoveryState(kept: readonly Survivor[], own: Survivor, dataDir: string): RecoveryState {
  const appliances = kept.filter(({ upstreamVersion }) => upstreamVersion === undefined);
  return {
    others: appliances.map((member) => buildJoinFile(member, own, dataDir)),
    upstream: kept.flatMap(({ host, name, peerUrls, upstreamVersion: version }) =>
      version === undefined ? [] : [{ name, address: host, peerUrls, version }],
    ),
  };
}

async function readRecoveryState(path: string): Promise<RecoveryState | undefined> {
  try {
    return JSON.parse(await readFile(path, "utf8")) as RecoveryState;
  } catch {
    return undefined;
  }
}

/** @throws {AdminError} if a majority of the voters is alive */
function checkQuorumLost(members: readonly Survivor[]): void {
  const voters = members.filter(({ isLearner }) => !isLearner);
  const alive = voters.filter(({ has }) => has !== "lost");
  if (alive.length * 2 <= voters.length) return;
  const names = alive.map(({ name }) => name).join(", ");
  const text = `the cluster has not lost its quorum: ${names} respond; see etcdctl doctor`;
  throw new AdminError(text);
}

/** @throws {AdminError} if the log of another kept survivor is ahead, or may be */
function checkMostUpToDate({ members, own }: Survey, isKept: (member: Survivor) => boolean): void {
  const failure = (text: string) => new AdminError(text);
  const compared = members.filter(isKept);
  const unreported = compared.find(({ has }) => has === "unreported");
  if (unreported !== undefined) {
    const text = `${unreported.shown} runs upstream etcd, and has not sent ${own.name} a vote request with its log position`;
    // Revisions cannot decide this, because they omit the entries that are only in the WAL.
    const advice = "import its data into an appliance, which reports its position, and run this command again";
    throw failure(`${text}: ${advice}; --without ${unreported.name} loses any writes that only it has`);
  }
  const most = compared.find(
    ({ has }) => isAhead(has, own.has) && !compared.some((other) => isAhead(other.has, has as LogEnd)),
  );
  if (most === undefined) return;
  const shownEnd = ({ index, term }: LogEnd) => `log index ${index} of term ${term}`;
  const numbers = `${shownEnd(most.has as LogEnd)}, and ${own.name} only ${shownEnd(own.has)}`;
  const first = most.upstreamVersion === undefined ? "" : "import its data into an appliance, and ";
  throw failure(`${most.shown} is ahead: it has ${numbers}; ${first}run this command there`);
}

function buildJoinFile(member: Survivor, own: Survivor, dataDir: string): JoinFile {
  const { address, ...file } = movedFile(member, member.host);
  return { ...file, address, dataDir, peerUrls: own.peerUrls, replacesData: true };
}

/** The step that restarts this member as a cluster of one. It writes a marker file, which that start consumes. */
async function forceNewClusterStep(context: Context): Promise<Step> {
  const { access, options, note, statePath, own } = context;
  const restarter = await createRestarter(options);
  const { dataDir } = options.settings;
  const path = recoveryMarkerPath(dataDir);
  const request = hostMarker(path, { format: recoveryFormat });
  const { findDataOwner } = await import("../../store/datadir/index.ts");
  const owner = await findDataOwner(dataDir);
  return {
    text: `restart ${own.shown} as the only member, with all its data`,
    stops: restarter.findUnit(own),
    async run(reporter) {
      await replaceFile(statePath, JSON.stringify(note), { mode: 0o600 });
      recordChange(`${statePath} is written`);
      await stopForcing(options);
      const marker = await createMarker(context);
      if (marker !== "alone") {
        await actAs(owner, () => request.write(marker));
        recordChange(`${path} is written`);
        await restarter.restart(own, reporter);
      }
      await pollUntil({
        what: `${own.shown} to come back`,
        timeoutMs: options.waitMs,
        async poll() {
          if (await isAlone(options.settings)) return true;
          throw new Error("it has not started as the only member yet");
        },
      });
      await disarmLost(context);
      const [member] = await access.waitUntilHealthy(options.waitMs);
      return `it is the leader, at revision ${member!.status!.header!.revision}`;
    },
    async undo() {
      await actAs(owner, () => request.remove());
      return `the next start of ${own.name} does not force a new cluster`;
    },
  };
}

/**
 * Creates a marker with the member's last log position. It first waits until the member has no leader, because the log
 * can grow until then.
 * @returns "alone" if the restart of an interrupted run has taken effect since this run made its plan
 */
function createMarker({ options, own, peerUrl }: Context): Promise<RecoveryMarker | "alone"> {
  return pollUntil<RecoveryMarker | "alone">({
    what: `${own.shown} to report that it has no leader`,
    timeoutMs: options.waitMs,
    async poll() {
      const state = await queryPeerState(getPeerTls(options.settings), peerUrl);
      if (typeof state === "string") throw new Error("it does not respond");
      if (state.leader !== "0") return (await isAlone(options.settings)) ? "alone" : undefined;
      const expiresAtMs = options.now().getTime() + options.waitMs + markerMarginMs;
      return { lastTerm: state.lastTerm, lastIndex: state.lastIndex, expiresAtMs };
    },
  });
}

/**
 * Turns off ETCD_FORCE_NEW_CLUSTER, which an interrupted recovery of an earlier release may have left set. Every start
 * with that setting removes all other members.
 */
async function stopForcing({ settings, settingsFile }: RecoverOptions): Promise<void> {
  if (settings.forceNewCluster) await (await editSettings(settingsFile, notForcing)).write();
}

function disarmLost({ access, options }: Pick<Context, "access" | "options">): Promise<boolean> {
  const poll = (): Promise<boolean> => access.disarmRemoved().then(() => true);
  return pollUntil({ what: "the recovered cluster to serve requests", timeoutMs: options.waitMs, poll });
}

async function isAlone(settings: Settings): Promise<boolean> {
  return (await queryOwnViews(settings)).some(({ members }) => members.length === 1);
}

async function writeClusterStep({ access, appliances, options }: Context): Promise<Step> {
  const file = options.settingsFile;
  const settings = new Map([
    ["ETCD_INITIAL_CLUSTER", appliances.join(",")],
    ["ETCD_INITIAL_CLUSTER_STATE", "existing"],
  ]);
  if (options.settings.forceNewCluster) await editSettings(file, notForcing);
  // A member with data ignores these settings, so a recovery goes on if they cannot be edited.
  const config = await editSettings(file, settings).catch((error: Error) => error);
  return {
    text: config instanceof Error ? "check the recovered cluster" : `write the recovered cluster to ${config.path}`,
    async run(reporter) {
      await stopForcing(options);
      // An interrupted run may have added a survivor that has not started yet.
      const isAwaited = ({ clientUrls }: MemberReport) => clientUrls.length === 0;
      await disarmLost({ access, options });
      await access.waitUntilHealthy(options.waitMs, isAwaited);
      if (config instanceof Error) reporter.warn(`Set the initial cluster to ${appliances.join()}: ${config.message}`);
      else await (await editSettings(file, settings)).write();
      return undefined;
    },
  };
}
