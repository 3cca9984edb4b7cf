// TLS of a proxy: its listeners, and its connections to members.
import { findProxyIdentity, TlsAcceptor, TlsDialer } from "../../platform/tls/index.ts";
import { findExposedUrl, isTls, openSide, type Resolved, type Side, type TlsDeps } from "../../server/process/index.ts";

/** A proxy that renews its own files reloads them at once, so polling only has to find manual changes. */
const renewedPolling = { pollIntervalMs: 10_000 };

export interface ProxyTls {
  /** Accepts TLS connections from clients. Undefined if no listener uses TLS. */
  readonly clients: TlsAcceptor | undefined;
  /** Dials the client URLs of members over HTTP/2. */
  readonly http2: TlsDialer;
  /** Dials the client URLs of members over HTTP/1.1. */
  readonly http1: TlsDialer;
  /** Dials the peer URLs of members. */
  readonly peers: TlsDialer;
  /** See `ProxyDeps`. */
  certificateEnd(): Date | undefined;
  /** Reads all files now, changed or not. */
  reload(): Promise<void>;
  stop(): void;
}

/** @throws {Error} for a file that cannot be used, in one line that names it and its setting */
export async function openProxyTls(resolved: Resolved, deps: TlsDeps): Promise<ProxyTls> {
  const { clock, logger } = deps;
  const { settings } = resolved;
  const client = await openSide("client", resolved, { ...deps, ...(settings.autoRenewCerts && renewedPolling) });
  const peer = await openSide("peer", resolved, deps);
  const { certFile, clientCertFile, trustedCaFile, autoTls } = settings;
  // As in etcd's v2 proxy, the files for peers are used if there are none for clients.
  const hasFiles = autoTls || [certFile, clientCertFile, trustedCaFile].some((file) => file !== "");
  const toMembers = hasFiles ? client : peer;
  const findOwn = () => toMembers.reloader.current.clientIdentity?.leaf;
  const [own, exposed] = [findOwn(), findExposedUrl(settings)];
  const user = own && findProxyIdentity(own)?.user;
  if (user !== undefined && exposed !== undefined) {
    const advice = "listen on localhost only, or use a join file without --host-user";
    throw new Error(`Cannot listen on ${exposed}: the proxy's certificate has the host user ${user}; ${advice}`);
  }
  const listeners = [...settings.listenClientUrls, ...settings.listenClientHttpUrls, ...settings.listenMetricsUrls];
  const createDialer = (side: Side, protocol: string) =>
    new TlsDialer({
      ...side,
      protocols: [protocol],
      clock,
      // The names allowed for clients of this proxy do not apply to members.
      allowed: side.side === "client" ? { commonNames: [], hostnames: [] } : side.allowed,
      isUnverified: side.isSelfSigned,
    });
  const sides = [client, peer];
  return {
    clients: listeners.some(isTls)
      ? new TlsAcceptor({ ...client, protocols: ["h2", "http/1.1"], clock, logger })
      : undefined,
    http2: createDialer(toMembers, "h2"),
    http1: createDialer(toMembers, "http/1.1"),
    peers: createDialer(peer, "http/1.1"),
    certificateEnd: () => findOwn()?.validToDate,
    async reload() {
      await Promise.all(sides.map(({ reloader }) => reloader.reload()));
    },
    stop() {
      for (const { reloader, timers } of sides) {
        reloader.stop();
        for (const timer of timers) timer.cancel();
      }
    },
  };
}
