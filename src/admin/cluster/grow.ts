// etcdctl cluster grow: adds machines to a running cluster, with one file for each of them.

import { includesUrl, urlHost } from "../../platform/address/index.ts";
import { certificateDirectory } from "../certs/host-settings.ts";
import { AdminError, invalidArgument } from "../error.ts";
import { rejectOpening } from "../init/exposure.ts";
import type { Host, Ports } from "../init/plan.ts";
import { checkPorts } from "../init/validate.ts";
import { type Fact, known } from "../observe/fact.ts";
import type { MemberReport } from "../observe/member-report.ts";
import { formatNames } from "../observe/member-report.ts";
import type { ConfValues } from "../settings/edit-conf.ts";
import { toNewMember } from "./actions/add-member.ts";
import { formatPeerUrl, type JoinFile, urlAt } from "./join-file.ts";
import { addressSettings, type LocalMember, parsePort } from "./local-member.ts";
import type { Observation } from "./observe-cluster.ts";
import type { JoinFileOptions } from "./options.ts";
import { nothingToDo, type Plan, type PlannedStep } from "./plan.ts";
import { rejectDuringTlsMove } from "./tls-settings.ts";

const loopbackHosts: ReadonlySet<string> = new Set(["localhost", "127.0.0.1", "::1"]);

export interface GrowOptions extends Pick<JoinFileOptions, "settingsFile" | "outDirectory"> {
  /** The machines to add. */
  readonly hosts: readonly Host[];
  /** The ports and the data directory of the new members. */
  readonly ports: Ports;
  readonly dataDir: string;
  /** If false, the command only adds a learner, and a later run promotes it. */
  readonly waits: boolean;
  /** Whether --tls=false is given. */
  readonly allowsPlain: boolean;
  /** Whether the machines may have the data of former members, which is then moved aside. */
  readonly replacesData?: boolean;
}

export interface GrowObservation extends Observation {
  /** The address at which the new machines reach this one. It is needed if its member listens only on loopback. */
  readonly ownAddress: Fact<string>;
  /** The names of the machines whose join files exist. */
  readonly written: Fact<readonly string[]>;
}

export function isAt({ peerUrls }: MemberReport, address: string, ports: GrowOptions["ports"]): boolean {
  const urls = [true, false].map((isSecure) => urlAt(address, ports.peer, isSecure));
  return peerUrls.some((url) => includesUrl(urls, url));
}

/** What --no-wait has left undone. A learner has no name until it starts. */
export function listUnadded(members: readonly MemberReport[], { hosts, ports }: GrowOptions): string[] {
  const absent = hosts.filter(({ address }) => !members.some((one) => isAt(one, address, ports)));
  return absent.map(({ name }) => `${name} is not a member`);
}

/** The machines that are not voters yet. @throws {AdminError} */
export function selectMissing(members: readonly MemberReport[], { hosts, ports, waits }: GrowOptions): Host[] {
  const missing = hosts.filter(
    ({ name, address }) => !members.some((one) => one.name === name && !one.isLearner && isAt(one, address, ports)),
  );
  if (!waits && missing.length > 1) throw invalidArgument("--no-wait adds one machine at a time");
  return missing;
}

/** Whether an interrupted run has added this member, whose machine is not set up yet. */
export function isAwaited({ clientUrls, host, isLearner }: MemberReport, hosts: readonly Host[]): boolean {
  return isLearner && clientUrls.length === 0 && hosts.some(({ address }) => address === host);
}

/** @throws {AdminError} */
export function planGrow(seen: GrowObservation, options: GrowOptions): Plan {
  const hosts = selectMissing(known(seen.members), options);
  const plan =
    hosts.length === 0
      ? nothingToDo(`the voting members include ${formatNames(options.hosts)}`)
      : planAdditions(seen, { ...options, hosts });
  return { ...plan, details: { added: hosts.map(({ name }) => name) } };
}

function planAdditions(seen: GrowObservation, options: GrowOptions): Plan {
  const { hosts, settingsFile, waits } = options;
  const [listed, own] = [known(seen.members), known(seen.own)];
  const members = listed.filter((member) => !isAwaited(member, hosts));
  rejectDuringTlsMove(own);
  const grown = plannedCluster(options, { members, own, address: seen.ownAddress });
  const { files } = grown;
  const findListed = (file: JoinFile) => listed.find(({ peerUrls }) => includesUrl(peerUrls, formatPeerUrl(file)));
  // A running learner has already used its join file. A new file would issue a certificate that no machine uses.
  const unused = files.filter((file) => findListed(file)?.status === undefined);
  if (!waits && findListed(files[0]!) !== undefined && unused.every(({ name }) => known(seen.written).includes(name))) {
    return nothingToDo(`${formatNames(hosts)} is a learner`, "omit --no-wait to promote it");
  }
  const steps: PlannedStep[] = [];
  const opening = own && { member: own.member, joining: files.map(({ name }) => name) };
  if (opening) {
    const settings = ownSettings(grown, opening.member, settingsFile);
    steps.push({
      kind: "write-member-list",
      ...opening,
      settings,
      certified: grown.isSecure ? grown.ownAddress : undefined,
    });
  }
  if (unused.length > 0) steps.push({ kind: "write-join-files", files: unused, hasOwn: own !== undefined });
  if (opening && grown.ownAddress !== undefined) {
    const { isSecure, ownAddress: address } = grown;
    const move = ([former]: readonly string[]): string => urlAt(address, parsePort(former!), isSecure);
    const urls = { peerUrl: move(opening.member.peerUrls), clientUrl: move(opening.member.clientUrls) };
    steps.push({ kind: "listen-on-address", ...opening, address, ...urls });
  }
  for (const file of files) steps.push({ kind: waits ? "add-member" : "add-learner", ...toNewMember(file) });
  return {
    title: `Grow the cluster of ${formatNames(members)} by ${formatNames(hosts)}`,
    notes: growNotes(grown),
    steps,
  };
}

interface GrowthPlan {
  readonly isSecure: boolean;
  /** The current members, except learners that an interrupted run added and that have not started. */
  readonly members: readonly MemberReport[];
  readonly own: LocalMember | undefined;
  /** The new address of this machine's member, if its peer URL is on loopback. */
  readonly ownAddress: string | undefined;
  readonly files: readonly JoinFile[];
  readonly initialCluster: string;
}

function plannedCluster(
  options: GrowOptions,
  { members, own, address: reachable }: Pick<GrowthPlan, "members" | "own"> & { readonly address: Fact<string> },
): GrowthPlan {
  const { allowsPlain, hosts, ports } = options;
  const isSecure = members.every(({ peerUrls }) => peerUrls[0]!.startsWith("https:"));
  checkPorts(ports);
  const hidden = areAllLocal(hosts) ? undefined : members.find(isOnLoopback);
  if (hidden !== undefined && (members.length > 1 || own === undefined)) {
    const text = `${hidden.name} has the peer address ${hidden.peerUrls[0]}, which other machines cannot reach`;
    throw new AdminError(`${text}: run this command on its machine`);
  }
  const ownAddress = hidden && known(reachable);
  if (!allowsPlain && hidden !== undefined) rejectOpening(hidden, ownAddress!);
  const clientUrls = members.flatMap((member) => member.clientUrls);
  if (!allowsPlain && !isSecure && !areAllLocal(hosts) && clientUrls.every((url) => url.startsWith("https:"))) {
    const reason = "the members use TLS only for clients, so the new ones would serve clients without it";
    throw invalidArgument(`${reason}: give the members https peer URLs first, or accept this with --tls=false`);
  }
  const urlsOf = (member: MemberReport) =>
    member === hidden ? [urlAt(ownAddress!, parsePort(member.peerUrls[0]!), isSecure)] : member.peerUrls;
  const peerUrls = members.flatMap(urlsOf);
  const files = buildJoinFiles(options, peerUrls).map((file) => ({ ...file, isSecure }));
  for (const file of files) checkNameIsFree(file, members, formatPeerUrl(file));
  const initialCluster = [
    ...members.flatMap((member) => urlsOf(member).map((peerUrl) => `${member.name}=${peerUrl}`)),
    ...files
      .filter(({ name }) => !members.some((member) => member.name === name))
      .map((file) => `${file.name}=${formatPeerUrl(file)}`),
  ].join(",");
  return { isSecure, members, own, ownAddress, files, initialCluster };
}

/** @param peerUrls - Those of the present members. */
export function buildJoinFiles(
  { dataDir, hosts, ports, replacesData = false }: GrowOptions,
  peerUrls: readonly string[],
): JoinFile[] {
  const isSecure = peerUrls.every((url) => url.startsWith("https:"));
  const shared = { dataDir, ports, isSecure, peerUrls, certificates: {}, replacesData };
  return hosts.map(({ name, address }) => ({ format: 1, name, address, ...shared }));
}

export function isOnLoopback({ peerUrls }: MemberReport): boolean {
  return loopbackHosts.has(urlHost(peerUrls[0]!));
}

function areAllLocal(hosts: readonly Host[]): boolean {
  return hosts.every(({ address }) => loopbackHosts.has(address));
}

/** Rejects a name that is in use. A member with the same peer URL was added by an earlier run, and is accepted. */
function checkNameIsFree({ name, address }: JoinFile, members: readonly MemberReport[], peerUrl: string): void {
  const taken = members.find((member) => member.name === name);
  if (taken === undefined || includesUrl(taken.peerUrls, peerUrl)) return;
  const text = `${name} is already a member, at ${taken.peerUrls.join(", ")}`;
  if (taken.peerUrls.map(urlHost).includes(address)) throw new AdminError(`${text}: give its port with --peer-port`);
  throw new AdminError(`${text}: to replace it, run etcdctl cluster replace ${name}=${address}`);
}

function growNotes({ initialCluster, members, own, ownAddress }: GrowthPlan): string[] {
  const others = members.filter(({ name }) => name !== own?.member.name);
  const settings = `ETCD_INITIAL_CLUSTER=${initialCluster} ETCD_INITIAL_CLUSTER_STATE=existing`;
  return [
    ...(own === undefined ? ["this machine has no member, so the new members get default settings"] : []),
    ...(own?.settings.settings.walDir ? ["ETCD_WAL_DIR is not carried over: add it to etcdctl init --from"] : []),
    ...(ownAddress === undefined ? [] : ["writes are blocked while this machine's member restarts"]),
    ...(others.length === 0
      ? []
      : [`set in the settings of ${formatNames(others)}, in case one loses its data: ${settings}`]),
  ];
}

function ownSettings(
  { initialCluster, isSecure, ownAddress }: GrowthPlan,
  { clientUrls, name, peerUrls }: MemberReport,
  file: string,
): ConfValues {
  const changed = new Map([
    ["ETCD_INITIAL_CLUSTER", initialCluster],
    ["ETCD_INITIAL_CLUSTER_STATE", "existing"],
  ]);
  if (ownAddress === undefined) return changed;
  const ports = { client: parsePort(clientUrls[0]!), peer: parsePort(peerUrls[0]!) };
  const certificates = isSecure ? certificateDirectory(file) : undefined;
  const place = { name, address: ownAddress, dataDir: "", ports, certificates };
  return addressSettings({ kind: "join", ...place, learner: false, add: false }, initialCluster);
}
