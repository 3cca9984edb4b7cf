// Findings about the member or proxy of this machine: its status line, and whether its settings survive a restart.

import { access, constants } from "node:fs/promises";
import { isIP } from "node:net";
import {
  canonicalHost,
  type EtcdUrl,
  formatHostPort,
  isLoopback,
  isSameUrlList,
  isWildcard,
  parseDialAddress,
  parseUrl,
} from "../../platform/address/index.ts";
import type { Finding } from "../../platform/base/index.ts";
import { plainListeners, type Settings } from "../../platform/config/index.ts";
import { pathExists } from "../../platform/host/index.ts";
import { readMemberSettings } from "../certs/host-settings.ts";
import { checkMachine } from "../check-conf.ts";
import { AdminError } from "../error.ts";
import { getPeerTls, localPeerUrls, queryPeerState } from "../peer-queries.ts";
import type { Environment } from "../run-child.ts";
import { showUnit } from "../service.ts";
import { findUnitName, isUnitFile } from "../unit-name.ts";
import { finding } from "./catalog.ts";
import { examineEnablement, examineUnits } from "./examine-units.ts";
import { type ClusterFacts, isRunning } from "./facts.ts";

export interface LocalHost {
  readonly file: string;
  readonly env: Environment;
  readonly settings: Settings | AdminError;
}

function isReadable(path: string): Promise<boolean> {
  return access(path, constants.R_OK).then(
    () => true,
    () => false,
  );
}

/** Undefined if the settings file does not exist. */
export async function readLocalHost(file: string, env: Environment): Promise<LocalHost | undefined> {
  if (!isUnitFile(file) && !(await pathExists(file).catch(() => true))) return undefined;
  try {
    return { file, env, settings: await readMemberSettings(file) };
  } catch (error) {
    if (!(error instanceof AdminError)) throw error;
    return { file, env, settings: error };
  }
}

/** The URLs at which clients on this machine reach its server, those without TLS first. */
export function listLocalEndpoints({ settings }: LocalHost): string[] {
  if (settings instanceof AdminError) return [];
  const format = (url: EtcdUrl): string => {
    if (url.kind === "unix") return url.href;
    const host = isWildcard(url.host) || url.host === "localhost" ? "127.0.0.1" : url.host;
    return `${url.scheme}://${formatHostPort(host, url.port)}`;
  };
  return settings.listenClientUrls.map(format).sort();
}

/** @param remote - The findings about the servers. */
export async function examineHost(
  host: LocalHost,
  { facts, remote }: { readonly facts: ClusterFacts; readonly remote: readonly Finding[] },
): Promise<Finding[]> {
  const unit = findUnitName(host.file);
  const units = unit === undefined ? [] : [...(await examineEnablement(unit)), ...(await examineUnits())];
  return [
    ...(await examineRestart(host, facts)),
    ...examineListeners(host, remote),
    ...(await examineStatusLine(host, remote)),
    ...units,
  ];
}

/** Doctor usually reaches this machine's server at localhost, which does not show how other machines reach it. */
function examineListeners({ settings }: LocalHost, remote: readonly Finding[]): Finding[] {
  if (settings instanceof AdminError || remote.some(({ code }) => code === "connection-unencrypted")) return [];
  const exposed = plainListeners({ ...settings, listenPeerUrls: [] });
  return exposed.map(({ url }) => finding("connection-unencrypted", url));
}

/** The status line also has the causes that a server does not tell its clients, or cannot before it serves them. */
async function examineStatusLine({ file }: LocalHost, remote: readonly Finding[]): Promise<Finding[]> {
  const unit = findUnitName(file);
  if (unit === undefined) return [];
  const status = /^StatusText=(.+)/m.exec((await showUnit(unit, ["StatusText"])).join("\n"))?.[1];
  if (status === undefined) return [];
  const isHealthy =
    /^((leader|follower), leader [^,]+, revision |(read-only )?proxy to (\d+) of \4 members: \S+(, \S+)*$)/.test(
      status,
    );
  if (isHealthy && !remote.some(({ severity }) => severity === "problem")) return [];
  return [finding("service-status", `${unit}.service`, { unit, status })];
}

async function examineRestart(host: LocalHost, { servers, members = [] }: ClusterFacts): Promise<Finding[]> {
  const { file, env, settings } = host;
  if (settings instanceof AdminError) {
    const { kind, message: reason } = settings;
    if (kind === "io") return [finding("settings-unreadable", file, { reason })];
    return [finding("settings-unstartable", file, { reason, remedy: "correct the setting" })];
  }
  const toAddress = (url: string): string => JSON.stringify(parseDialAddress(url) ?? url, ["host", "port"]);
  const own = [...listLocalEndpoints(host), ...settings.advertiseClientUrls.map(({ href }) => href)].map(toAddress);
  const server = servers.find((one) => isRunning(one) && own.includes(toAddress(one.endpoint)));
  // The check binds the ports, which could fail a start that is under way. It also needs the service's files.
  if (server === undefined || !(await isReadable(settings.dataDir))) return [];
  const checked = await checkMachine(file, env).catch(() => undefined);
  if (checked === undefined) return [finding("settings-unchecked", file)];
  // The server holds its ports, and itself reports an expired certificate.
  const problems = checked.findings.filter(
    ({ severity, code, params }) =>
      severity === "problem" && code !== "certificate-expired" && params?.errno !== "EADDRINUSE",
  );
  const listed = members.find(({ id }) => id === server.memberId)?.peerUrls ?? [];
  const mismatches = members.length > 1 && listed.length > 0 ? await comparePeerUrls(settings, listed) : [];
  return [
    ...problems.map(({ about, text, remedy = "" }) =>
      finding("settings-unstartable", file, { reason: `${about}: ${text}`, remedy }),
    ),
    ...mismatches.map((mismatch) => finding("settings-peer-urls-differ", file, { ...mismatch, listed })),
  ];
}

async function comparePeerUrls(settings: Settings, listed: readonly string[]) {
  const { initialAdvertisePeerUrls, listenPeerUrls } = settings;
  const urls = initialAdvertisePeerUrls.map(({ href }) => href);
  const mismatches = isSameUrlList(urls, listed) ? [] : [{ setting: "--initial-advertise-peer-urls", urls }];
  if (listed.every((url) => listenPeerUrls.some((listener) => mayServe(listener, url)))) return mismatches;
  // A forwarded port may lead to listeners that are already in use. The other members' probes check those.
  const states = await Promise.all(localPeerUrls(settings).map((url) => queryPeerState(getPeerTls(settings), url)));
  const isLocalOnly = listenPeerUrls.every((url) => url.kind === "tcp" && isLoopback(url.host));
  if (!isLocalOnly && !states.includes("silent")) return mismatches;
  return [...mismatches, { setting: "--listen-peer-urls", urls: listenPeerUrls.map(({ href }) => href) }];
}

/** Names are not resolved, because the other members may resolve them differently. */
function mayServe(listener: EtcdUrl, listed: string): boolean {
  const url = parseUrl(listed);
  if (url.kind !== "tcp" || listener.kind !== "tcp") return listener.href === listed;
  if (url.scheme !== listener.scheme || url.port !== listener.port) return false;
  if (isWildcard(listener.host) || canonicalHost(url.host) === canonicalHost(listener.host)) return true;
  return listener.host === "localhost" ? isLoopback(url.host) : isIP(url.host) === 0;
}
