// The proxies of a cluster: those that members have heard from, and those that have a certificate of its CA.

import { canonicalHost, stripPort } from "../../platform/address/index.ts";
import { type ListedMember, type ProxyContact, proxyContactsPath } from "../../platform/base/index.ts";
import type { Settings } from "../../platform/config/index.ts";
import { findHostUser } from "../../platform/tls/index.ts";
import { CaFile } from "../certs/ca-file.ts";
import type { Issued } from "../certs/ca-state.ts";
import { readHostSettings } from "../certs/host-settings.ts";
import { type CertPaths, locateCa } from "../certs/paths.ts";
import { getPeerTls, queryPeer } from "../peer-queries.ts";

/** A running proxy has a stream at every member or polls it each second, and reconnects within a few seconds. */
const connectedMs = 10_000;

/** A field is null if it is unknown, because members forget proxies on restart. */
export interface ListedProxy {
  readonly name: string;
  readonly address: string | null;
  readonly version: string | null;
  readonly certificateEnd: Date | null;
  readonly lastContact: Date | null;
  readonly isConnected: boolean;
  /** The user in the certificate that it is connected with, or else in its newest one; null if there is none. */
  readonly hostUser: string | null;
  /** The addresses of the proxies that use its certificate, if there are several. */
  readonly clones: readonly string[];
}

export interface ProxyList {
  /** Sorted by name, without revoked proxies. */
  readonly proxies: readonly ListedProxy[];
  /** Members that are down, that this machine may not query, or that run upstream etcd. */
  readonly unreported: readonly string[];
}

/** Queries the peer ports, with the certificate of this machine's member. @throws {AdminError} */
export async function listProxies(
  members: readonly ListedMember[],
  options: CertPaths & { readonly now: () => Date },
): Promise<ProxyList> {
  const host = await readHostSettings(options.settingsFile);
  const issued = (await new CaFile(await locateCa(options)).read())?.issued ?? [];
  return queryProxies(members, { settings: host?.settings, issued, now: options.now() });
}

export async function queryProxies(
  members: readonly ListedMember[],
  {
    settings,
    issued,
    now,
  }: { readonly settings: Settings | undefined; readonly issued: readonly Issued[]; readonly now: Date },
): Promise<ProxyList> {
  const query = async (url: string): Promise<ProxyContact[]> => {
    const { status, text } = await queryPeer(settings && getPeerTls(settings), url, proxyContactsPath);
    if (status !== 200) throw new Error(`status ${status}`);
    return JSON.parse(text) as ProxyContact[];
  };
  const reports = await Promise.all(members.map(({ peerUrls }) => Promise.any(peerUrls.map(query)).catch(() => {})));
  const contacts = reports.flatMap((report) => report ?? []);
  return {
    proxies: mergeProxies(contacts, { issued, now }),
    unreported: members.filter((_, at) => reports[at] === undefined).map(({ name }) => name),
  };
}

function mergeProxies(
  contacts: readonly ProxyContact[],
  { issued, now }: { readonly issued: readonly Issued[]; readonly now: Date },
): ListedProxy[] {
  const certificates = Map.groupBy(
    issued.filter(({ kind }) => kind === "proxy"),
    ({ name }) => name,
  );
  const newest = new Map(contacts.toSorted((a, b) => b.agoMs - a.agoMs).map((one) => [one.name, one]));
  const reports = Map.groupBy(contacts, ({ name }) => name);
  const names = [...new Set([...certificates.keys(), ...newest.keys()])].sort();
  return names.flatMap((name) => {
    const own = certificates.get(name) ?? [];
    const valid = own.find(({ revokedAt }) => revokedAt === undefined);
    if (own.length > 0 && valid === undefined) return [];
    const contact = newest.get(name);
    // The proxy's own report is preferred, because the CA's newest certificate may not be installed yet.
    const end = contact?.certificateEndMs ?? valid?.to;
    const current = (reports.get(name) ?? [])
      .filter(({ agoMs }) => agoMs < connectedMs)
      .sort((a, b) => a.agoMs - b.agoMs);
    const verified = current.find(({ hostUser }) => hostUser !== undefined);
    const clones = current.find((one) => one.clones?.length)?.clones ?? [];
    return {
      name,
      address: contact === undefined ? null : canonicalHost(stripPort(contact.remoteAddress)),
      version: contact?.version ?? null,
      certificateEnd: end === undefined ? null : new Date(end),
      lastContact: contact === undefined ? null : new Date(now.getTime() - contact.agoMs),
      isConnected: current.length > 0,
      hostUser: (verified === undefined ? findHostUser(valid?.hosts ?? []) : verified.hostUser) ?? null,
      clones: clones.map((address) => canonicalHost(stripPort(address))).sort(),
    };
  });
}
