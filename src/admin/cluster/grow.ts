// etcdctl cluster grow: adds machines to a running cluster, with one file for each of them.

import { createSocket } from "node:dgram";
import { isIP } from "node:net";
import { includesUrl, lookupOneAddress, urlHost } from "../../platform/address/index.ts";
import { pathExists } from "../../platform/host/index.ts";
import { certificateDirectory } from "../certs/host-settings.ts";
import { AdminError, invalidArgument } from "../error.ts";
import type { Host, Ports } from "../init/plan.ts";
import { checkPorts } from "../init/validate.ts";
import type { MemberReport } from "../observe/member-report.ts";
import { addLearnerStep, addMemberStep, recordPeerUrls } from "./add-member.ts";
import type { ClusterAccess } from "./cluster-access.ts";
import { editAddresses } from "./edit-addresses.ts";
import { formatPeerUrl, type JoinFile, urlAt } from "./join-file.ts";
import { addressSettings, findLocalMember, type LocalMember, parsePort } from "./local-member.ts";
import { filesStep, pathOf, toNewMember } from "./machine-files.ts";
import type { JoinFileOptions } from "./options.ts";
import { createRestarter, type RestarterOptions } from "./restarter.ts";
import type { Step, Task } from "./steps.ts";
import { rejectDuringTlsMove } from "./tls-settings.ts";

const initialCheckMs = 15_000;
const loopbackHosts: ReadonlySet<string> = new Set(["localhost", "127.0.0.1", "::1"]);

interface GrowOptions extends JoinFileOptions, RestarterOptions {
  /** The machines to add. */
  readonly hosts: readonly Host[];
  /** The ports and the data directory of the new members. */
  readonly ports: Ports;
  readonly dataDir: string;
  /** The new address of this machine's member if it listens only on loopback; empty to detect it. */
  readonly address: string;
  /** If false, the command only adds a learner, and a later run promotes it. */
  readonly waits: boolean;
}

/** @throws {AdminError} */
export async function planGrow(access: ClusterAccess, options: GrowOptions): Promise<Task> {
  const { hosts, waits } = options;
  const present = await access.members(false).catch(() => []);
  const isVoter = ({ name, address }: Host) => {
    const urls = [true, false].map((isSecure) => urlAt(address, options.ports.peer, isSecure));
    return present.some(
      (one) => one.name === name && !one.isLearner && one.peerUrls.some((url) => includesUrl(urls, url)),
    );
  };
  const missing = hosts.filter((host) => !isVoter(host));
  const details = { added: missing.map(({ name }) => name) };
  if (missing.length === 0)
    return { title: `the voting members include ${names(hosts)}`, notes: [], steps: [], details };
  if (!waits && missing.length > 1) throw invalidArgument("--no-wait adds one machine at a time");
  return { ...(await planAdditions(access, { ...options, hosts: missing })), details };
}

async function planAdditions(access: ClusterAccess, options: GrowOptions): Promise<Task> {
  const { hosts, waits } = options;
  // An interrupted run may have added a machine that is not set up yet.
  const isAwaited = ({ clientUrls, host, isLearner }: MemberReport) =>
    isLearner && clientUrls.length === 0 && hosts.some(({ address }) => address === host);
  const listed = await access.waitUntilHealthy(initialCheckMs, isAwaited);
  const members = listed.filter((member) => !isAwaited(member));
  const own = await findLocalMember(options.settingsFile, members);
  rejectDuringTlsMove(own);
  const grown = await plannedCluster(options, { members, own });
  const { files } = grown;
  const findListed = (file: JoinFile) => listed.find(({ peerUrls }) => includesUrl(peerUrls, formatPeerUrl(file)));
  // A running learner has already used its join file. A new file would issue a certificate that no machine uses.
  const unused = files.filter((file) => findListed(file)?.status === undefined);
  const hasFile = unused.length === 0 || (await pathExists(pathOf(options, unused[0]!)));
  if (!waits && findListed(files[0]!) !== undefined && hasFile) {
    return { title: `${names(hosts)} is a learner`, notes: ["omit --no-wait to promote it"], steps: [] };
  }
  return {
    title: `Grow the cluster of ${names(members)} by ${names(hosts)}`,
    notes: growNotes(grown),
    steps: [
      ...(own === undefined ? [] : [await ownSettingsStep(options, access, { grown, own })]),
      ...(unused.length === 0 ? [] : [await filesStep(options, unused, own !== undefined)]),
      ...(own !== undefined && grown.ownAddress !== undefined
        ? [await reachableStep(options, access, { grown, own })]
        : []),
      ...files.map((file) =>
        (waits ? addMemberStep : addLearnerStep)(access, toNewMember(options, file), options.waitMs),
      ),
    ],
  };
}

const names = (all: readonly { readonly name: string }[]) => all.map(({ name }) => name).join(", ");

interface LocalGrowth {
  readonly grown: GrowthPlan;
  readonly own: LocalMember;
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

async function plannedCluster(
  { address: givenAddress, dataDir, hosts, ports }: GrowOptions,
  { members, own }: Pick<GrowthPlan, "members" | "own">,
): Promise<GrowthPlan> {
  const isSecure = members.every(({ peerUrls }) => peerUrls[0]!.startsWith("https:"));
  checkPorts(ports);
  const hidden = members.find(({ peerUrls }) => loopbackHosts.has(urlHost(peerUrls[0]!)) && !areAllLocal(hosts));
  if (hidden !== undefined && (members.length > 1 || own === undefined)) {
    const text = `${hidden.name} has the peer address ${hidden.peerUrls[0]}, which other machines cannot reach`;
    throw new AdminError(`${text}: run this command on its machine`);
  }
  const ownAddress = hidden && (givenAddress || (await sourceAddress(hosts[0]!.address)));
  const urlsOf = (member: MemberReport) =>
    member === hidden ? [urlAt(ownAddress!, parsePort(member.peerUrls[0]!), isSecure)] : member.peerUrls;
  const peerUrls = members.flatMap(urlsOf);
  const files = hosts.map(
    ({ name, address }): JoinFile => ({
      format: 1,
      name,
      address,
      dataDir,
      ports,
      isSecure,
      peerUrls,
      certificates: {},
      replacesData: false,
    }),
  );
  for (const file of files) checkNameIsFree(file, members, formatPeerUrl(file));
  const initialCluster = [
    ...members.flatMap((member) => urlsOf(member).map((peerUrl) => `${member.name}=${peerUrl}`)),
    ...files
      .filter(({ name }) => !members.some((member) => member.name === name))
      .map((file) => `${file.name}=${formatPeerUrl(file)}`),
  ].join(",");
  return { isSecure, members, own, ownAddress, files, initialCluster };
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
  throw new AdminError(`${text}: to replace it, run etcdctl init --replace ${name} on the machine`);
}

/** The local address that this machine uses to reach `host`. No packet is sent. */
async function sourceAddress(host: string): Promise<string> {
  // A name may have only IPv6 addresses. If it has none at all, `connect` reports that.
  const target = await lookupOneAddress(host).catch(() => host);
  return new Promise((resolve, reject) => {
    const socket = createSocket(isIP(target) === 6 ? "udp6" : "udp4");
    const fail = ({ message }: Error) => {
      socket.close();
      const text = `cannot find the address of this machine for ${host}: ${message}`;
      reject(invalidArgument(`${text}; specify it with --address`));
    };
    socket.once("error", fail);
    socket.once("connect", () => {
      const { address } = socket.address();
      socket.close();
      resolve(address);
    });
    socket.connect(1, target);
  });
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
      : [`set in the settings of ${names(others)}, in case one loses its data: ${settings}`]),
  ];
}

/**
 * Writes the new member list to the local member's settings, so that it does not bootstrap a new cluster after
 * losing its data.
 */
async function ownSettingsStep(
  { settingsFile: file }: GrowOptions,
  access: ClusterAccess,
  { grown, own: { member } }: LocalGrowth,
): Promise<Step> {
  const { config, listeners } = await editAddresses(file, ownSettings(grown, member, file));
  return {
    text: `write the new member list to ${config.path}, the settings of ${member.name}${listeners}`,
    async run() {
      await config.write();
      return undefined;
    },
    async undo() {
      return (await hasGrown(access, grown)) ? undefined : config.revert();
    },
  };
}

/**
 * Whether a new member has joined. If so, address changes must not be rolled back: the members need them to reach each
 * other.
 */
async function hasGrown(access: ClusterAccess, { files }: GrowthPlan): Promise<boolean> {
  const members = await access.members();
  return members.some(({ name }) => files.some((file) => file.name === name));
}

function ownSettings(
  { initialCluster, isSecure, ownAddress }: GrowthPlan,
  { clientUrls, name, peerUrls }: MemberReport,
  file: string,
): ReadonlyMap<string, string> {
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

/** Restarts a member that listened on localhost on a reachable address, and updates its peer URL in the cluster. */
async function reachableStep(
  options: GrowOptions,
  access: ClusterAccess,
  { grown, own: { member } }: LocalGrowth,
): Promise<Step> {
  const { isSecure, ownAddress } = grown;
  const restarter = await createRestarter(options);
  const [peerUrl, clientUrl] = [member.peerUrls[0]!, member.clientUrls[0]!].map((former) =>
    urlAt(ownAddress!, parsePort(former), isSecure),
  ) as [string, string];
  return {
    text: `restart ${member.name} to listen on ${ownAddress}`,
    stops: restarter.findUnit(member),
    async run(reporter) {
      await restarter.restart(member, reporter);
      await access.waitForEndpoint(clientUrl, member, options.waitMs);
      await recordPeerUrls(access, member, [peerUrl]);
      return `its peer URL is ${peerUrl}`;
    },
    /** The previous settings are restored after this, and take effect at the member's next start. */
    async undo() {
      if (await hasGrown(access, grown)) return;
      await recordPeerUrls(access, member, member.peerUrls);
      return `${member.name} is a member at ${member.peerUrls.join(", ")} again`;
    },
  };
}
