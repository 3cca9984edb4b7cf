import { randomUUID } from "node:crypto";
import { type Clock, jsonMarker, type TlsReport } from "../../platform/base/index.ts";
import { etcdVersion, type Settings } from "../../platform/config/index.ts";
import { internalErrorReporter, type Log, type Metrics } from "../../platform/host/index.ts";
import { hostMarker, restoreNotePath } from "../../store/datadir/layout/index.ts";
import { decodeMembers } from "../../store/membership/index.ts";
import type { MemberCerts } from "../certs/index.ts";
import type { MemberDeps } from "../core/index.ts";
import { createTransport, type ProbeListener } from "../peer/index.ts";
import type { MemberTls } from "../process/index.ts";
import type { Listeners } from "./listeners.ts";
import type { MovedMembers } from "./moved-members.ts";
import { peerMetrics } from "./peer-metrics.ts";

interface ConnectPeersDeps {
  readonly clock: Clock;
  readonly log: Log;
  readonly metrics: Metrics;
  readonly listeners: Listeners;
  readonly tls: MemberTls;
  readonly certs?: Pick<MemberCerts, "sharedCa"> | undefined;
  readonly probes?: ProbeListener;
  readonly moved?: MovedMembers | undefined;
}

/** Connects a member with the others: etcd's protocol, served at the peer listeners. */
export function connectPeers(
  settings: Settings,
  { clock, log, metrics, listeners, tls, certs, probes, moved }: ConnectPeersDeps,
): MemberDeps["connect"] {
  const peerUrls = settings.initialAdvertisePeerUrls.map(({ href }) => href);
  const logger = log.logger("peer");
  return (own, handler) => {
    const identity = { ...own, peerUrls: () => peerUrls, serverVersion: etcdVersion, processId: randomUUID() };
    const restoredFrom = async (): Promise<string | undefined> => {
      const marker = hostMarker(restoreNotePath(settings.dataDir), { format: jsonMarker(() => true) });
      const note = await marker.read().catch(() => undefined);
      return typeof note === "object" ? JSON.stringify(note) : undefined;
    };
    const reportTls = (): Promise<TlsReport> => {
      const others = decodeMembers(handler.membersJson()).filter(({ id }) => id !== own.memberId);
      return listeners.tlsReporter.report(
        others.flatMap((member) => member.peerUrls),
        tls.peerRoutes,
      );
    };
    const transport = createTransport(
      identity,
      {
        ...handler,
        restoredFrom,
        reportTls,
        sharedCa: certs?.sharedCa,
        listProxies: () => listeners.proxyContacts.list(),
      },
      {
        clock,
        logger,
        metrics: peerMetrics(metrics.etcd, own.memberId.toString(16)),
        onInternalError: internalErrorReporter({ clock, logger, metrics: metrics.etcd }),
        probes,
        timeouts: { readMs: settings.raftReadTimeoutMs, writeMs: settings.raftWriteTimeoutMs },
        routes: tls.peerRoutes,
        hasAllowedNames: settings.peerCertAllowedCn.length + settings.peerCertAllowedHostname.length > 0,
        requiresClientCert: settings.clientCertAuth || settings.trustedCaFile !== "",
        movedUrls: moved && ((id, recorded) => moved.urlsOf(id, recorded)),
      },
    );
    listeners.servePeers((socket) => transport.accept(socket), { logger, tls, clock });
    return transport;
  };
}
