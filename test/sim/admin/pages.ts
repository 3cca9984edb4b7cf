// The HTTP pages that commands read. Their content comes from the real member.
import { existsSync, readFileSync } from "node:fs";
import { digestCaState } from "../../../src/admin/certs/ca-state.ts";
import type { System } from "../../../src/admin/system.ts";
import type { ClientOptions } from "../../../src/client/light/index.ts";
import { etcdVersion, formatHexId, type TlsReport, withTls } from "../../../src/platform/base/index.ts";
import { classifyListeners } from "../../../src/platform/config/index.ts";
import { restoreNotePath } from "../../../src/store/datadir/layout/index.ts";
import { findServer, toUrl } from "./client.ts";
import type { Host } from "./host.ts";
import { readCa } from "./shared-ca.ts";
import type { Site } from "./site.ts";
import { shakeHands } from "./tls.ts";

/** @throws {Error} if nothing listens at the endpoint, or the handshake fails */
export function getPage(site: Site, options: ClientOptions, path: string): Awaited<ReturnType<System["httpGet"]>> {
  const url = toUrl(options.endpoints[0]!, options);
  const { hostname, protocol } = new URL(url);
  const host = site.at(hostname);
  const isPeer = host?.listensAt(url, "listenPeerUrls") === true;
  if (host === undefined || !(isPeer || findServer(site, url))) throw new Error("connection refused");
  const certificate = protocol === "https:" ? shakeHands(options.tls ?? {}, host.tls, hostname) : undefined;
  if (protocol === "https:" && certificate === undefined) throw new Error("the TLS handshake failed");
  const isMissing = host.isUpstream && path.startsWith("/appliance/");
  const content = isMissing ? undefined : (isPeer ? peerPages : clientPages)[path]?.(site, host);
  return {
    status: content === undefined ? 404 : 200,
    text: typeof content === "object" ? JSON.stringify(content) : (content ?? ""),
    headers: isPeer ? { "x-etcd-cluster-id": formatHexId(host.member!.clusterId) } : {},
    certificate,
  };
}

type Pages = Readonly<Record<string, (site: Site, host: Host) => string | object | undefined>>;

const handlerOf = ({ network }: Site, { memberId }: Host) => network.endpoint(memberId!)!.handler;

const reportVersion = (site: Site, host: Host): object => ({
  etcdserver: etcdVersion,
  etcdcluster: handlerOf(site, host).clusterVersion(),
  ...(!host.isUpstream && { appliance: "1.3.0" }),
});

const peerPages: Pages = {
  "/version": reportVersion,
  "/members": (site, host) => handlerOf(site, host).membersJson(),
  "/appliance/state"(site, host) {
    const note = restoreNotePath(host.at("data"));
    const restored = existsSync(note) ? JSON.parse(readFileSync(note, "utf8")) : undefined;
    return { ...handlerOf(site, host).state(), restored };
  },
  "/appliance/proxies": (_, { proxies }) => proxies,
  "/appliance/ca"(_, host) {
    if (!host.settings!.autoRenewCerts) return undefined;
    const ca = readCa(host);
    return ca === undefined ? "" : digestCaState(ca);
  },
  "/appliance/tls"(site, host): TlsReport {
    const listeners = classifyListeners(host.settings!);
    const urls = host.members.flatMap(({ id, peerUrls }) => (id === host.memberId ? [] : peerUrls.map(withTls)));
    const failed = urls.filter((url) => !site.hosts.some((other) => host.reaches(other, url)));
    return { listeners, failures: listeners === "both" ? failed.map((url) => `GET ${url}`) : [], plainClients: [] };
  },
};

const clientPages: Pages = {
  "/version": reportVersion,
  "/health": (_, { member }) => (member!.raft.leader === 0n ? undefined : { health: "true" }),
  "/metrics"(site, host) {
    const own = host.memberId!;
    const peers = host.members.filter(({ id }) => id !== own);
    return [
      `process_start_time_seconds ${host.startedAtSeconds}`,
      `etcd_debugging_mvcc_current_revision ${handlerOf(site, host).state().revision}`,
      ...(host.isUpstream ? [] : ["nodejs_eventloop_utilization 0"]),
      `etcd_server_condition{code="restart-pending"} ${Number(host.isRestartPending)}`,
      ...peers.map(({ id }) => {
        const isActive = site.network.openSinceMs(own, id) !== undefined;
        return `etcd_network_active_peers{Local="${formatHexId(own)}",Remote="${formatHexId(id)}"} ${Number(isActive)}`;
      }),
    ].join("\n");
  },
};
