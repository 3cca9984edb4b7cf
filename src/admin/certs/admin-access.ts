// How the commands reach this machine's member: its endpoint, the CA bundle and a client certificate.

import { join } from "node:path";
import { canonicalHost, isWildcard, urlHost } from "../../platform/address/index.ts";
import { errorMessage } from "../../platform/base/index.ts";
import { locateInFiles, type Settings } from "../../platform/config/index.ts";
import { pathExists, readTrusted } from "../../platform/host/index.ts";
import { isOccupied } from "../../store/datadir/layout/index.ts";
import { ioFailure } from "../error.ts";
import { MachineConfig } from "../settings/machine-config.ts";
import { parseCertificates } from "./holder-files.ts";
import { certificateDirectory, describeHost, type HostSettings } from "./host-settings.ts";
import { identityFile } from "./identity-files.ts";

export interface LocalTls {
  readonly caFile: string;
  /** Absent if the member asks for no certificate. */
  readonly certFile?: string;
  readonly keyFile?: string;
}

export type LocalTlsSettings = Pick<Settings, "name" | "trustedCaFile" | "certFile" | "keyFile"> &
  Partial<Pick<Settings, "peerCertFile" | "peerKeyFile">>;

const clientAuthUsage = "1.3.6.1.5.5.7.3.2";

/**
 * Chooses the first certificate that this user can read and that is valid for clients: the identity from the built-in
 * CA, that of the ETCDCTL_* variables among the member's settings, or one of the member's own.
 * @returns undefined if the settings name no CA
 * @throws {AdminError} if there is no such certificate
 */
export async function chooseLocalTls(
  settings: LocalTlsSettings,
  {
    identity,
    variables,
  }: { readonly identity: "admin" | "backup"; readonly variables?: ReadonlyMap<string, string> | undefined },
): Promise<LocalTls | undefined> {
  const caFile = settings.trustedCaFile || variables?.get("ETCDCTL_CACERT");
  if (!caFile || settings.certFile === "") return undefined;
  if (settings.trustedCaFile === "") return { caFile };
  const own = identityFile(identity, settings);
  const pairs = [
    [own, own],
    [variables?.get("ETCDCTL_CERT"), variables?.get("ETCDCTL_KEY")],
    [settings.certFile, settings.keyFile],
    [settings.peerCertFile, settings.peerKeyFile],
  ];
  let reason = "";
  for (const [certFile, keyFile] of pairs) {
    if (!certFile || !keyFile) continue;
    try {
      // `readTrusted` is needed because the service account could replace a file with a link to one of root's keys.
      await readTrusted(keyFile);
      const usages = parseCertificates(await readTrusted(certFile))[0]?.keyUsage;
      if (usages?.includes(clientAuthUsage) ?? true) return { caFile, certFile, keyFile };
      reason = `${certFile} is only for servers`;
    } catch (error) {
      reason = `cannot read ${keyFile} or its certificate: ${errorMessage(error)}`;
    }
  }
  const remedy = "run this as the member's account, or set ETCDCTL_CACERT, ETCDCTL_CERT and ETCDCTL_KEY";
  throw ioFailure(`the member needs a client certificate: ${reason}; ${remedy}`);
}

/** The settings that locate a member, its data and its certificates. */
const connectionSettings =
  /^(name|dataDir|walDir|proxy|initial(Cluster|Advertise).*|(listen|advertise)(Client|Peer).*|discovery.*)$|(cert|key|ca|crl)File$|certAuth$|autoTls$|^autoRenewCerts$/i;

export interface AdminAccess {
  /** If any setting is invalid, those that do not concern the connection have their defaults. */
  readonly settings: Settings;
  /** The client URL of this machine's member, with TLS if it has one. */
  readonly endpoint: string;
  /** Whether the member also serves etcdctl's default endpoint, without TLS. */
  readonly hasPlainDefault: boolean;
  /** An error if the member has TLS, and this user has no certificate for it. */
  readonly tls: LocalTls | Error | undefined;
  /** Whether the certificate is the admin identity from the built-in CA. */
  readonly isAdmin: boolean;
  /** A source of settings that this user cannot read. */
  readonly unreadable: string | undefined;
}

/**
 * Returns undefined if the settings that this user can read describe no member. It also returns undefined unless all
 * endpoints are HTTPS URLs of members, because other servers use other CAs.
 * @param trustsData - Whether a member's data takes precedence over ETCD_PROXY, as it does for the server.
 * @param onInvalid - Gets the error of a setting without which the member cannot be found.
 */
export async function findAdminAccess(
  settingsFile: string,
  endpoints: readonly string[] | undefined,
  { trustsData = false, onInvalid }: { readonly trustsData?: boolean; onInvalid?(message: string): void } = {},
): Promise<AdminAccess | undefined> {
  if (endpoints?.some((endpoint) => !endpoint.startsWith("https://") || !URL.canParse(endpoint))) return undefined;
  const config = await MachineConfig.read(settingsFile);
  const whole = await config.resolve();
  const { resolution, errors } = whole.resolution === undefined ? await config.resolve(connectionSettings) : whole;
  if (resolution === undefined) {
    if (config.isSetUp) onInvalid?.(locateInFiles(errors[0]!, config.environmentFiles).message);
    return undefined;
  }
  const { settings } = resolution;
  const hasMemberData = () => isOccupied(join(settings.dataDir, "member")).catch(() => false);
  if (settings.proxy !== "off" && !(trustsData && (await hasMemberData()))) return undefined;
  const host = describeHost(settings, certificateDirectory(settingsFile));
  const secure = host.clientUrls.find((url) => url.startsWith("https:"));
  if (endpoints !== undefined && (secure === undefined || !(await areMembers(host, endpoints)))) return undefined;
  // Files in /run/credentials exist only for the service, so those beside the settings are used instead.
  const usual = host.files.caBundle[0]!;
  const files = {
    ...settings,
    trustedCaFile: (await pathExists(usual).catch(() => false)) ? usual : settings.trustedCaFile,
  };
  const choice = { identity: "admin", variables: config.service.variables } as const;
  const tls = secure === undefined ? undefined : await chooseLocalTls(files, choice).catch((error: Error) => error);
  const hasPlainDefault = settings.listenClientUrls.some(
    (url) =>
      url.scheme === "http" &&
      url.port === 2379 &&
      (isWildcard(url.host) || /^(localhost|127\.0\.0\.1)$/.test(url.host)),
  );
  const isAdmin = !(tls instanceof Error) && tls?.certFile === identityFile("admin", files);
  return {
    settings,
    endpoint: secure ?? host.clientUrls[0]!,
    hasPlainDefault,
    tls,
    isAdmin,
    unreadable: config.unreadable[0]?.path,
  };
}

/** The client URLs that the members have now, which differ from the settings after an interrupted move. */
export async function listMemberEndpoints(settings: Settings): Promise<string[]> {
  const { members } = await (await import("../observe/known-members.ts")).findKnownMembers(settings);
  const urls = members.flatMap(({ clientUrls, isLearner }) => (isLearner ? [] : clientUrls));
  return urls.filter((url) => url.startsWith("https:"));
}

async function areMembers(host: HostSettings, endpoints: readonly string[]): Promise<boolean> {
  const configured = new Set(host.members.flatMap(({ hosts }) => hosts.map(canonicalHost)));
  const others = endpoints.map(urlHost).filter((name) => !configured.has(name));
  if (others.length === 0) return true;
  const { members } = await (await import("../observe/known-members.ts")).findKnownMembers(host.settings);
  const known = members.flatMap(({ clientUrls }) => clientUrls.map(urlHost));
  return others.every((name) => known.includes(name));
}
