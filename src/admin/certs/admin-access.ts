// Finds the endpoint, CA bundle and admin certificate with which etcdctl connects to this machine's cluster.

import { canonicalHost, isWildcard, urlHost } from "../../platform/address/index.ts";
import { readTrusted } from "../../platform/host/index.ts";
import { type HostSettings, readHostSettings, readMemberSettings } from "./host-settings.ts";
import { identityFile } from "./identity-files.ts";

interface AdminAccess {
  /** The client URL of this machine's member. */
  readonly endpoint: string;
  readonly caFile: string;
  readonly identityFile: string;
}

/**
 * Returns undefined if this user cannot read the settings or the admin identity. It also returns undefined unless all
 * endpoints are HTTPS URLs of members, because other servers use other CAs.
 */
export async function findAdminAccess(
  settingsFile: string,
  endpoints: readonly string[] | undefined,
): Promise<AdminAccess | undefined> {
  const host = await readHostSettings(settingsFile).catch(() => undefined);
  const endpoint = host?.clientUrls.find((url) => url.startsWith("https:"));
  if (host === undefined || endpoint === undefined) return undefined;
  const caFile = host.files.caBundle[0]!;
  const file = identityFile("admin", { name: host.name, trustedCaFile: caFile });
  // `readTrusted` is needed because the service account could replace the file with a link to one of root's keys.
  const isReadable = await readTrusted(file).then(
    () => true,
    () => false,
  );
  if (!isReadable || (endpoints !== undefined && !(await areMembers(host, endpoints)))) return undefined;
  return { endpoint, caFile, identityFile: file };
}

/** The client URL of this machine's member, if it has no TLS and does not listen at etcdctl's default endpoint. */
export async function findPlainEndpoint(settingsFile: string): Promise<string | undefined> {
  const host = await readHostSettings(settingsFile).catch(() => undefined);
  const hasDefault = host?.settings.listenClientUrls.some(
    (url) =>
      url.kind === "tcp" && url.port === 2379 && (isWildcard(url.host) || /^(localhost|127\.0\.0\.1)$/.test(url.host)),
  );
  return hasDefault ? undefined : host?.clientUrls.find((url) => url.startsWith("http:"));
}

/** The client URLs that the members have now, which differ from the settings after an interrupted move. */
export async function listMemberEndpoints(settingsFile: string): Promise<string[]> {
  const { members } = await (await import("../known-members.ts")).findKnownMembers(
    await readMemberSettings(settingsFile),
  );
  const urls = members.flatMap(({ clientUrls, isLearner }) => (isLearner ? [] : clientUrls));
  return urls.filter((url) => url.startsWith("https:"));
}

async function areMembers(host: HostSettings, endpoints: readonly string[]): Promise<boolean> {
  if (!endpoints.every((endpoint) => endpoint.startsWith("https://") && URL.canParse(endpoint))) return false;
  const configured = new Set(host.members.flatMap(({ hosts }) => hosts.map(canonicalHost)));
  const others = endpoints.map(urlHost).filter((name) => !configured.has(name));
  if (others.length === 0) return true;
  const { members } = await (await import("../known-members.ts")).findKnownMembers(host.settings);
  const known = members.flatMap(({ clientUrls }) => clientUrls.map(urlHost));
  return others.every((name) => known.includes(name));
}
