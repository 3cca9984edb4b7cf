// What `cluster enable-tls` observes: how to reach a cluster that may be anywhere on its way to TLS, what its members
// listen with, and their proxies.

import { type ProxyContact, proxyContactsPath, type TlsReport, withTls } from "../../platform/base/index.ts";
import { listIdentities } from "../certs/holder-files.ts";
import { type HostSettings, readHostSettings } from "../certs/host-settings.ts";
import type { ConnectOptions } from "../connection.ts";
import { AdminError } from "../error.ts";
import { findKnownMembers } from "../observe/known-members.ts";
import type { MemberReport } from "../observe/member-report.ts";
import { type PeerTls, queryPeer, queryTlsReport } from "../peer-queries.ts";
import { pollUntil } from "../poll.ts";
import { readDataIds } from "./local-member.ts";

export type MovingMember = MemberReport & TlsReport;

/** How this machine reaches its cluster with TLS, as far as the members serve it yet. */
export interface TlsRoute {
  readonly host: HostSettings;
  /** The IDs in the data of this machine's member, in hex. */
  readonly clusterId: string;
  readonly memberId: string;
  /** The client URLs with TLS, and this machine's admin identity. */
  readonly secure: ConnectOptions;
  readonly tls: PeerTls;
  /** Whether all members serve TLS, since their peer URLs have it. */
  readonly hasSecurePeers: boolean;
}

export const isSecure = (urls: readonly string[]): boolean => urls.every((url) => url === withTls(url));

/** Undefined if the move is complete. @throws {AdminError} */
export async function findTlsRoute(
  connect: ConnectOptions,
  { settingsFile, timeoutMs }: { readonly settingsFile: string; readonly timeoutMs: number },
): Promise<TlsRoute | undefined> {
  const host = await readHostSettings(settingsFile);
  const ids = host && (await readDataIds(host.settings.dataDir, settingsFile));
  if (host === undefined || ids === undefined) throw new AdminError("run this command on the machine of a member");
  const known = await pollUntil({
    what: "a member to respond",
    timeoutMs,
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
  return { host, ...ids, secure: { ...connect, clientOptions }, tls, hasSecurePeers };
}

/** @throws {AdminError} */
export async function queryListeners(members: readonly MemberReport[], tls: PeerTls): Promise<MovingMember[]> {
  const moving: MovingMember[] = [];
  for (const member of members) {
    const report = await queryTlsReport(tls, member.peerUrls).catch(({ message }: Error) => {
      throw new AdminError(`${member.shown} does not respond at its peer URL ${message}`);
    });
    if (report === undefined) throw new AdminError(`${member.shown} must run the appliance`);
    moving.push({ ...member, ...report });
  }
  return moving;
}

/** The newest contact of each proxy, by its name. */
export async function listContacts(
  members: readonly Pick<MemberReport, "peerUrls">[],
  tls: PeerTls,
): Promise<ReadonlyMap<string, ProxyContact>> {
  const pages = await Promise.all(
    members.map(({ peerUrls }) => Promise.any(peerUrls.map((url) => queryPeer(tls, url, proxyContactsPath)))),
  );
  const contacts = pages.flatMap(({ text }) => JSON.parse(text) as ProxyContact[]);
  return new Map(contacts.sort((a, b) => b.agoMs - a.agoMs).map((contact) => [contact.name, contact]));
}
