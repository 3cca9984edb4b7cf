import { canonicalHost, stripPort, urlHost } from "../../platform/address/index.ts";
import {
  formatGoDuration,
  type PlainClient,
  type ProxyContact,
  proxyContactsPath,
  type TlsReport,
  withTls,
} from "../../platform/base/index.ts";
import { listIdentities } from "../certs/holder-files.ts";
import { type HostSettings, readHostSettings } from "../certs/host-settings.ts";
import type { ConnectOptions } from "../connection.ts";
import { AdminError } from "../error.ts";
import type { Host } from "../init/plan.ts";
import { findKnownMembers } from "../known-members.ts";
import type { MemberReport } from "../observe/member-report.ts";
import { type PeerTls, queryPeer, queryTlsReport } from "../peer-queries.ts";
import { pollUntil } from "../poll.ts";
import { ClusterAccess } from "./cluster-access.ts";
import type { TlsJoinFile } from "./join-file.ts";
import { readDataIds } from "./local-member.ts";
import type { Machine } from "./machine-certificates.ts";
import type { JoinFileOptions } from "./options.ts";
import type { RestarterOptions } from "./restarter.ts";

/** The timeout for what should already hold. */
export const checkMs = 15_000;
/** A proxy that no member has heard from for this long is not awaited. */
const proxyGoneMs = 60_000;

export interface TlsMoveOptions extends JoinFileOptions, RestarterOptions {
  readonly finishes: boolean;
  /** If false, the plan ends with the first step that needs another machine. */
  readonly waits: boolean;
  /** A shell command that runs its arguments on `{host}`; empty if the operator copies the join files. */
  readonly sshCommand: string;
}

export type MovingMember = MemberReport & TlsReport;
export type Target = Machine & Host;

export interface TlsSurvey extends Pick<TlsJoinFile, "clusterId" | "endpoints"> {
  readonly options: TlsMoveOptions;
  readonly host: HostSettings;
  /** This machine's member comes first, because its certificate is needed to verify the others. */
  readonly members: readonly MovingMember[];
  readonly access: ClusterAccess;
  readonly secureAccess: ClusterAccess;
  readonly tls: PeerTls;
}

export const isSecure = (urls: readonly string[]): boolean => urls.every((url) => url === withTls(url));

export const formatNames = (hosts: readonly Host[]): string => hosts.map(({ name }) => name).join(", ");

/** Undefined if the move is complete. */
export async function surveyCluster(connect: ConnectOptions, options: TlsMoveOptions): Promise<TlsSurvey | undefined> {
  const host = await readHostSettings(options.settingsFile);
  const ids = host && (await readDataIds(host.settings.dataDir, options.settingsFile));
  if (host === undefined || ids === undefined) throw new AdminError("run this command on the machine of a member");
  const known = await pollUntil({
    what: "a member to respond",
    timeoutMs: Math.min(options.waitMs, checkMs),
    poll: () =>
      findKnownMembers(host.settings).then(({ members, source }) => (source.kind === "member" ? members : undefined)),
  });
  if (known.every(({ clientUrls, peerUrls }) => isSecure([...clientUrls, ...peerUrls]))) return undefined;
  const hasSecurePeers = known.every(({ peerUrls }) => isSecure(peerUrls));
  if (!hasSecurePeers && known.some(({ clientUrls }) => clientUrls.some((url) => url.startsWith("https:")))) {
    throw new AdminError("some members already advertise TLS to clients: see the manual's how-to/enable-tls.md");
  }
  const { cert, key } = host.files.pairs[0]!;
  const tls = { caFile: host.files.caBundle[0]!, certFile: cert, keyFile: key };
  const admin = listIdentities(host.name, host.files)[0]!.files.cert;
  // A learner rejects changes, so the voters come first.
  const endpoints = known
    .toSorted((a, b) => Number(a.isLearner) - Number(b.isLearner))
    .flatMap(({ clientUrls }) => clientUrls.map(withTls));
  const clientOptions = { ...connect.clientOptions, endpoints, tls: { ...tls, certFile: admin, keyFile: admin } };
  const secureAccess = new ClusterAccess({ ...connect, clientOptions });
  const access = hasSecurePeers ? secureAccess : new ClusterAccess(connect);
  const listed = await access.waitUntilHealthy(Math.min(options.waitMs, checkMs));
  const isOwn = ({ id }: MemberReport): boolean => id.toString(16) === ids.memberId;
  if (!listed.some(isOwn)) throw new AdminError(`${host.name} is no member of the cluster at ${access.endpoints[0]}`);
  const members: MovingMember[] = [];
  for (const member of listed.toSorted((a, b) => Number(isOwn(b)) - Number(isOwn(a)))) {
    const report = await queryTlsReport(tls, member.peerUrls).catch(({ message }: Error) => {
      throw new AdminError(`${member.shown} does not respond at its peer URL ${message}`);
    });
    if (report === undefined)
      throw new AdminError(`${member.shown} must run release 1.2 of the appliance, or a later one`);
    members.push({ ...member, ...report });
  }
  return { options, host, members, access, secureAccess, tls, endpoints, clusterId: ids.clusterId };
}

export function toTarget({ name, clientUrls, peerUrls }: MemberReport): Target {
  const hosts = [...new Set([...clientUrls, ...peerUrls].filter((url) => url.startsWith("http")).map(urlHost))];
  return { name, address: urlHost(peerUrls[0]!), kind: "member", hosts, keepsHosts: true };
}

/** The newest contact of each proxy, by its name. */
export async function listContacts({ members, tls }: TlsSurvey): Promise<ReadonlyMap<string, ProxyContact>> {
  const pages = await Promise.all(
    members.map(({ peerUrls }) => Promise.any(peerUrls.map((url) => queryPeer(tls, url, proxyContactsPath)))),
  );
  const contacts = pages.flatMap(({ text }) => JSON.parse(text) as ProxyContact[]);
  return new Map(contacts.sort((a, b) => b.agoMs - a.agoMs).map((contact) => [contact.name, contact]));
}

export async function listPlainProxies(survey: TlsSurvey): Promise<Target[]> {
  return [...(await listContacts(survey)).values()]
    .filter(({ certificateEndMs, agoMs }) => certificateEndMs === undefined && agoMs < proxyGoneMs)
    .map(({ name, remoteAddress }) => {
      return { name, address: canonicalHost(stripPort(remoteAddress)), kind: "proxy", hosts: [], keepsHosts: false };
    });
}

/** A loopback address stands for the member's own machine. */
export function mergeClients(members: readonly MovingMember[]): PlainClient[] {
  const all = members.flatMap((member) =>
    member.plainClients.map((client) => {
      const address = canonicalHost(client.address);
      return { ...client, address: address === "127.0.0.1" || address === "::1" ? toTarget(member).address : address };
    }),
  );
  return [...Map.groupBy(all, ({ address }) => address)].map(([address, same]) => ({
    address,
    connections: same.reduce((sum, { connections }) => sum + connections, 0),
    agoMs: Math.min(...same.map(({ agoMs }) => agoMs)),
  }));
}

export function describeClient({ address, connections, agoMs }: PlainClient, hosts: readonly Host[]): string {
  const names = formatNames(hosts.filter((host) => host.address === address));
  const who = names === "" ? address : `${address} (${names})`;
  if (connections > 0) return `${who} has ${connections} connection${connections === 1 ? "" : "s"} without TLS`;
  return `${who} was last connected without TLS ${formatGoDuration(Math.round(agoMs / 1_000) * 1_000)} ago`;
}
