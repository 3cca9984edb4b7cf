// Gives this machine's member a new address, and keeps the URLs that do not depend on the old one.

import { isIP } from "node:net";
import {
  type EtcdUrl,
  formatHostPort,
  isLoopback,
  isThisMachine,
  isWildcard,
  type TcpUrl,
  urlHost,
} from "../../platform/address/index.ts";
import { readMemberSettings } from "../certs/host-settings.ts";
import type { ConfValues } from "../settings/edit-conf.ts";
import { MachineConfig } from "../settings/machine-config.ts";

const formatUrls = (urls: readonly EtcdUrl[]): string => [...new Set(urls.map(({ href }) => href))].join();
const listTcp = (urls: readonly EtcdUrl[]): TcpUrl[] => urls.filter((url) => url.kind === "tcp");

function withHost(url: TcpUrl, host: string): TcpUrl {
  return { ...url, host, href: `${url.scheme}://${formatHostPort(host, url.port)}` };
}

/**
 * @param planned - The settings of a new member at that address.
 * @param isOffline - The machine has already moved, so listeners at addresses that it has lost are dropped.
 * @returns the unwritten settings, and a suffix for the step's text that names the changed listeners
 * @throws {AdminError}
 */
export async function editAddresses(settingsFile: string, planned: ConfValues, { isOffline = false } = {}) {
  const old = await MachineConfig.read(settingsFile);
  const peerUrl = planned.get("ETCD_INITIAL_ADVERTISE_PEER_URLS");
  if (peerUrl === undefined) return { config: await old.edit(planned), listeners: "" };
  const [settings, address] = [await readMemberSettings(old), urlHost(peerUrl)];
  const [[peer], clients] = [listTcp(settings.initialAdvertisePeerUrls), listTcp(settings.advertiseClientUrls)];
  const client = clients.find(({ host }) => host === peer?.host) ?? clients[0];
  const isOld = (url: EtcdUrl): url is TcpUrl => url.kind === "tcp" && [peer?.host, client?.host].includes(url.host);
  const changes = new Map([...planned].filter(([variable]) => !variable.startsWith("ETCD_LISTEN_")));
  const advertised = settings.advertiseClientUrls.map((url) => (isOld(url) ? withHost(url, address) : url));
  if (client !== undefined) changes.set("ETCD_ADVERTISE_CLIENT_URLS", formatUrls(advertised));
  const bound = isIP(address) === 0 && address !== "localhost" ? "0.0.0.0" : address;
  const move = (url: EtcdUrl): EtcdUrl[] => {
    // Local programs rely on loopback listeners, which must not become reachable from other machines either.
    if (url.kind !== "tcp" || isWildcard(url.host) || (isLoopback(url.host) && !isLoopback(address))) return [url];
    const isLost = isOffline && !isThisMachine(url.host);
    return isOld(url) ? [withHost(url, bound)] : isLost ? [] : [url];
  };
  let listeners = "";
  for (const [variable, before, needed] of [
    ["ETCD_LISTEN_CLIENT_URLS", settings.listenClientUrls, client],
    ["ETCD_LISTEN_PEER_URLS", settings.listenPeerUrls, peer],
    ["ETCD_LISTEN_CLIENT_HTTP_URLS", settings.listenClientHttpUrls],
    ["ETCD_LISTEN_METRICS_URLS", settings.listenMetricsUrls],
  ] as const) {
    const all = [...before.flatMap(move), ...(needed ? [withHost(needed, bound)] : [])];
    // No other address can be bound at the port of a wildcard.
    const findWildcard = ({ port }: TcpUrl) => listTcp(all).find((url) => url.port === port && isWildcard(url.host));
    const after = formatUrls(all.filter((url) => url.kind !== "tcp" || (findWildcard(url) ?? url).host === url.host));
    if (after === formatUrls(before)) continue;
    changes.set(variable, after);
    listeners += `, with ${variable}=${after}`;
  }
  return { config: await old.edit(changes), listeners };
}
