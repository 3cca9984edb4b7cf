// What the settings of this machine's member imply for its certificates: host names and file paths.

import { dirname, join, resolve } from "node:path";
import { isWildcard } from "../../platform/address/index.ts";
import { type EtcdUrl, type RunResolution, type Settings, serviceFiles } from "../../platform/config/index.ts";
import { pathExists } from "../../platform/host/index.ts";
import { AdminError } from "../error.ts";
import { MachineConfig } from "../settings/machine-config.ts";
import { isUnitFile } from "../unit-name.ts";
import { filesIn, type HolderFiles } from "./holder-files.ts";
import { memberSan } from "./signing.ts";

interface MemberHosts {
  readonly name: string;
  /** Names and addresses of the member, the advertised ones first. */
  readonly hosts: readonly string[];
}

export interface HostSettings extends MemberHosts {
  readonly files: HolderFiles;
  /** Whether a certificate is configured. */
  readonly isSecure: boolean;
  /** All members in `--initial-cluster`, which may be outdated, including this one. */
  readonly members: readonly MemberHosts[];
  /** Advertised client URLs. */
  readonly clientUrls: readonly string[];
  readonly settings: Settings;
}

const loopbackHosts = ["localhost", "127.0.0.1", "::1"];

/** Adds the names by which clients on the same machine connect. */
export function withLoopbackHosts(hosts: readonly string[]): readonly string[] {
  return [...new Set([...hosts.filter((host) => !loopbackHosts.includes(host)), ...loopbackHosts])];
}

/** The directory for certificates beside a settings file, the same on all machines. */
export function certificateDirectory(settingsFile: string): string {
  return join(dirname(isUnitFile(settingsFile) ? serviceFiles[0]! : resolve(settingsFile)), "pki");
}

/** Returns the settings that make a member use these files and require certificates from clients and peers. */
export function tlsSettings({ pairs, caBundle, revoked }: HolderFiles, renews: boolean): [string, string][] {
  const [{ cert, key }] = pairs as [HolderFiles["pairs"][number]];
  const sides = ["", "PEER_"].flatMap((side): [string, string][] => [
    [`ETCD_${side}CERT_FILE`, cert],
    [`ETCD_${side}KEY_FILE`, key],
    [`ETCD_${side}TRUSTED_CA_FILE`, caBundle[0]!],
    [`ETCD_${side}CLIENT_CERT_AUTH`, "true"],
    side === "" ? ["ETCD_CLIENT_CRL_FILE", revoked[0]!] : ["ETCD_PEER_CRL_FILE", revoked[0]!],
    ...(side === "" ? [] : [["ETCD_PEER_CERT_ALLOWED_HOSTNAME", memberSan] as [string, string]]),
  ]);
  return renews ? [...sides, ["ETCD_AUTO_RENEW_CERTS", "true"]] : sides;
}

/** Undefined if the file does not exist, or is for a proxy. @throws {AdminError} for invalid settings */
export async function readHostSettings(file: string): Promise<HostSettings | undefined> {
  const config = await MachineConfig.read(file);
  if (!config.isSetUp && !isUnitFile(file) && !(await pathExists(file))) return undefined;
  const settings = await readMemberSettings(config);
  return settings.proxy === "off" ? describeHost(settings, certificateDirectory(file)) : undefined;
}

/** @param directory - the location of any files whose paths are not configured */
export function describeHost(settings: Settings, directory: string): HostSettings {
  const { name, advertiseClientUrls, initialCluster } = settings;
  const urls = [
    ...advertiseClientUrls,
    ...settings.initialAdvertisePeerUrls,
    ...settings.listenClientUrls,
    ...settings.listenPeerUrls,
  ];
  // With DNS discovery, peers may require the domain as a SAN.
  const domain = settings.discoverySrv === "" ? [] : [settings.discoverySrv];
  const own: MemberHosts = { name, hosts: withLoopbackHosts([...listHosts(urls), ...domain]) };
  const others = initialCluster
    .filter((member) => member.name !== name)
    .map((member) => ({ name: member.name, hosts: withLoopbackHosts(listHosts(member.peerUrls)) }));
  return {
    ...own,
    files: configuredFiles(settings, filesIn(directory, name)),
    isSecure: settings.certFile !== "",
    members: [own, ...others],
    clientUrls: advertiseClientUrls.map(({ href }) => href),
    settings,
  };
}

/**
 * Returns the effective settings of a member that starts with this settings file.
 * @throws {AdminError} for invalid settings
 */
export async function readMemberSettings(file: string | MachineConfig): Promise<Settings> {
  return (await resolveMemberSettings(file)).settings;
}

/** Like `readMemberSettings`, with the source of each value. @throws {AdminError} */
export async function resolveMemberSettings(file: string | MachineConfig): Promise<RunResolution> {
  const config = typeof file === "string" ? await MachineConfig.read(file) : file;
  config.requireReadable();
  const { errors, resolution } = await config.resolve();
  if (resolution === undefined) throw new AdminError(errors[0]!.message);
  return resolution;
}

function listHosts(urls: readonly EtcdUrl[]): string[] {
  const hosts = urls.flatMap((url) => (url.kind === "tcp" ? [url.host] : []));
  return [...new Set(hosts)].filter((host) => !isWildcard(host));
}

/** Files in /run/credentials cannot be replaced, because they are copies that systemd makes of other files. */
export function isReplaceable(path: string): boolean {
  return path !== "" && !path.startsWith("/run/credentials/");
}

function configuredFiles(settings: Settings, usual: HolderFiles): HolderFiles {
  const pairs = [
    { cert: settings.certFile, key: settings.keyFile },
    { cert: settings.peerCertFile, key: settings.peerKeyFile },
  ].filter(({ cert, key }) => isReplaceable(cert) && isReplaceable(key));
  const unique = new Map(pairs.map((pair) => [pair.cert, pair]));
  const named = (paths: readonly string[]) => [...new Set(paths.filter(isReplaceable))];
  const caBundle = named([settings.trustedCaFile, settings.peerTrustedCaFile]);
  const revoked = named([settings.clientCrlFile, settings.peerCrlFile]);
  return {
    pairs: unique.size === 0 ? usual.pairs : [...unique.values()],
    caBundle: caBundle.length === 0 ? usual.caBundle : caBundle,
    revoked: revoked.length === 0 ? usual.revoked : revoked,
  };
}
