// The settings of a member on its way to TLS. Pure functions.

import { type ListedMember, withTls } from "../../platform/base/index.ts";
import { classifyListeners, type EtcdUrl, type Settings } from "../../platform/config/index.ts";
import { AdminError } from "../error.ts";
import { usesDiscovery } from "../init/operator-settings.ts";
import type { ConfValues } from "../settings/edit-conf.ts";
import type { LocalMember } from "./local-member.ts";

/** Every port serves both schemes. The advertised client URLs stay, because plain clients may follow them. */
export function addTlsUrls(settings: Settings, members: readonly ListedMember[]): ConfValues {
  const cluster = members.flatMap(({ name, peerUrls }) => peerUrls.map((url) => `${name}=${withTls(url)}`));
  const own = members.find(({ name }) => name === settings.name)!;
  const changes = mapListeners(settings, (url) => [url, withTls(url)]);
  changes.set("ETCD_INITIAL_ADVERTISE_PEER_URLS", own.peerUrls.map(withTls).join());
  if (usesDiscovery(settings)) return changes;
  return changes.set("ETCD_INITIAL_CLUSTER", cluster.join()).set("ETCD_INITIAL_CLUSTER_STATE", "existing");
}

export function requireTlsUrls(settings: Settings): ConfValues {
  return mapListeners(settings, (url) => [withTls(url)]);
}

function mapListeners(settings: Settings, map: (url: string) => string[]): Map<string, string> {
  const format = (urls: readonly EtcdUrl[], count = 2): string =>
    [...new Set(urls.flatMap(({ href }) => map(href).slice(0, count)))].join();
  return new Map([
    ["ETCD_LISTEN_PEER_URLS", format(settings.listenPeerUrls)],
    ["ETCD_LISTEN_CLIENT_URLS", format(settings.listenClientUrls)],
    ["ETCD_LISTEN_CLIENT_HTTP_URLS", format(settings.listenClientHttpUrls)],
    // Only the first scheme is advertised.
    ["ETCD_ADVERTISE_CLIENT_URLS", format(settings.advertiseClientUrls, 1)],
  ]);
}

/** Whether `cluster enable-tls` has changed this member, and `--finish` has not. */
export function isMovingToTls(settings: Settings): boolean {
  return classifyListeners(settings) === "both" && settings.listenPeerUrls.some(({ scheme }) => scheme === "http");
}

/** A member that joins or moves would serve only one scheme. @throws {AdminError} */
export function rejectDuringTlsMove(own: LocalMember | undefined): void {
  if (own === undefined || !isMovingToTls(own.settings.settings)) return;
  throw new AdminError("the cluster is moving to TLS: complete that first, with etcdctl cluster enable-tls --finish");
}
