// etcdctl cluster recover: the quorum is permanently lost, and the survivor with the most data continues the cluster.

import { includesUrl } from "../../platform/address/index.ts";
import { etcdVersion, type Settings } from "../../platform/config/index.ts";
import { AdminError } from "../error.ts";
import { type Fact, known } from "../observe/fact.ts";
import { formatNames, type MemberReport } from "../observe/member-report.ts";
import { isAhead, type LogEnd, listLiveMajority, type Survey, type Survivor } from "../observe/survivors.ts";
import { toNewMember } from "./actions/add-member.ts";
import { formatPeerUrl, type JoinFile, movedFile } from "./join-file.ts";
import type { Observation } from "./observe-cluster.ts";
import type { JoinFileOptions } from "./options.ts";
import { nothingToDo, type Plan, type PlannedStep, parseProgress } from "./plan.ts";
import { parseMinor } from "./versions.ts";

/** What an interrupted recovery still has to do. */
interface RecoveryState {
  readonly others: readonly JoinFile[];
  readonly upstream: readonly UpstreamMember[];
  /** The names of the members that are permanently removed. */
  readonly removed: readonly string[];
}

interface UpstreamMember {
  readonly name: string;
  readonly address: string;
  readonly peerUrls: readonly string[];
  /** The etcd version, such as `3.5.35`. */
  readonly version: string;
}

export interface RecoverOptions extends Pick<JoinFileOptions, "settingsFile" | "outDirectory"> {
  /** The contents of the settings file. */
  readonly settings: Settings;
  /** The data directory of the survivors that rejoin. */
  readonly dataDir: string;
  /** Names of survivors to remove without comparing their logs. */
  readonly without: readonly string[];
}

interface RecoverObservation extends Observation {
  /** The ID in this machine's certificate, if that is from a shared CA. */
  readonly machineId: Fact<string | undefined>;
  readonly hasCa: Fact<boolean>;
}

/** The file holds a `RecoveryState` as JSON. */
export function locateRecoveryProgress(settingsFile: string): string {
  return `${settingsFile}.recovering`;
}

/** @throws {AdminError} */
export function planRecovery(seen: RecoverObservation, options: RecoverOptions): Plan {
  const { dataDir, settings, settingsFile, without } = options;
  const survey = known(seen.survey);
  const { members, own, state } = survey;
  const title = `Recover the cluster from ${own.shown}, which has revision ${state.revision}`;
  const path = locateRecoveryProgress(settingsFile);
  const begun = parseProgress<RecoveryState>(known(seen.progress));
  if (begun !== undefined && hasTakenEffect(begun, survey)) {
    const steps = planRejoining(seen, begun, options);
    return { title, notes: ["resuming an interrupted recovery"], steps, progress: { path } };
  }
  if (state.leader !== "0" && members.every(({ has }) => has !== "lost")) {
    return { ...nothingToDo("the cluster has a leader, and all its members respond"), progress: { path } };
  }
  const majority = listLiveMajority(members);
  if (majority !== undefined) {
    throw new AdminError(`the cluster has not lost its quorum: ${formatNames(majority)} respond; see etcdctl doctor`);
  }
  const isKept = ({ has, name }: Survivor) => has !== "lost" && !without.includes(name);
  checkMostUpToDate(survey, isKept);
  const kept = members.filter((member) => member.id !== own.id && isKept(member));
  const lost = members.filter((member) => !isKept(member)).sort((a, b) => a.name.localeCompare(b.name));
  const next = { ...listRejoining(kept, own, dataDir), removed: lost.map(({ name }) => name) };
  const shown = lost.map((member) => member.shown).join(", ");
  const otherIds = members.map(({ id }) => id).filter((id) => id !== own.id);
  const isRevokedByHand = settings.certFile !== "" && known(seen.machineId) === undefined;
  return {
    title,
    notes: [
      `these members are permanently removed; never restart them with their old data: ${shown}`,
      ...(isRevokedByHand ? ["the CA is not shared, so this does not revoke their certificates"] : []),
    ],
    steps: [{ kind: "force-new-cluster", member: own, otherIds, settings }, ...planRejoining(seen, next, options)],
    progress: { path, text: JSON.stringify(next) },
  };
}

/**
 * Compares the members with those of the plan. A new plan could not, because any healthy cluster has nothing to
 * recover.
 */
export function listUnrecovered({ steps }: Plan, members: readonly MemberReport[]): string[] {
  const forced = steps.find((step) => step.kind === "force-new-cluster");
  const added = steps.filter((step) => step.kind === "add-member");
  const isVoterAt = (url: string) => members.some((one) => !one.isLearner && includesUrl(one.peerUrls, url));
  return [
    ...members.filter(({ id }) => forced?.otherIds.includes(id)).map(({ shown }) => `${shown} is still a member`),
    ...added.filter(({ peerUrl }) => !isVoterAt(peerUrl)).map(({ name }) => `${name} is not a voting member`),
  ];
}

/**
 * After its restart, this member is either the only member or in a cluster that has a leader again. If that cluster
 * still has a member that was to be removed, its quorum has returned before the restart.
 */
function hasTakenEffect({ removed }: RecoveryState, { members, state }: Survey): boolean {
  return members.length === 1 || (state.leader !== "0" && !members.some(({ name }) => removed.includes(name)));
}

/** The steps after the survivor has become a cluster of its own. */
function planRejoining(seen: RecoverObservation, state: RecoveryState, options: RecoverOptions): PlannedStep[] {
  const { others, upstream, removed } = state;
  const { settings } = options;
  const [{ own }, machineId] = [known(seen.survey), known(seen.machineId)];
  const cluster = [
    ...own.peerUrls.map((peerUrl) => `${own.name}=${peerUrl}`),
    ...others.map((other) => `${other.name}=${formatPeerUrl(other)}`),
  ];
  const steps: PlannedStep[] = [{ kind: "write-recovered-cluster", initialCluster: cluster.join(), settings }];
  const revocation: PlannedStep[] =
    machineId !== undefined && removed.length > 0 ? [{ kind: "revoke-former", names: removed, machineId }] : [];
  // Without a copy of the CA, the revocation comes last: another survivor may bring one, and none has to wait for it.
  const hasCa = known(seen.hasCa);
  if (hasCa) steps.push(...revocation);
  if (others.length > 0) steps.push({ kind: "write-join-files", files: others, hasOwn: true });
  for (const file of others) steps.push({ kind: "add-member", ...toNewMember(file) });
  // So far the cluster has only appliances, so its version may be too high for upstream etcd.
  const minor = Math.min(...upstream.map(({ version }) => parseMinor(version)));
  if (minor < parseMinor(etcdVersion)) steps.push({ kind: "downgrade-cluster", minor });
  for (const { address, name, peerUrls } of upstream) {
    cluster.push(...peerUrls.map((peerUrl) => `${name}=${peerUrl}`));
    const advice = [
      `now stop etcd on ${name}, and move its data away; then start it with`,
      `ETCD_INITIAL_CLUSTER_STATE=existing ETCD_INITIAL_CLUSTER=${cluster.join(",")}`,
    ];
    steps.push({ kind: "add-member", name, address, peerUrl: peerUrls[0]!, advice });
  }
  return hasCa ? steps : [...steps, ...revocation];
}

function listRejoining(kept: readonly Survivor[], own: Survivor, dataDir: string): Omit<RecoveryState, "removed"> {
  const appliances = kept.filter(({ upstreamVersion }) => upstreamVersion === undefined);
  return {
    others: appliances.map((member) => buildJoinFile(member, own, dataDir)),
    upstream: kept.flatMap(({ host, name, peerUrls, upstreamVersion: version }) =>
      version === undefined ? [] : [{ name, address: host, peerUrls, version }],
    ),
  };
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
