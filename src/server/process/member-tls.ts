// TLS of a member's listeners and of its connections to other members, from the settings.
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import type { TlsOptions } from "../../client/light/index.ts";
import { lookupHost, lookupNames } from "../../platform/address/index.ts";
import type { Clock, Logger, Timer } from "../../platform/base/index.ts";
import type { EtcdUrl, RunResolution, Settings } from "../../platform/config/index.ts";
import type { EtcdMetrics } from "../../platform/host/index.ts";
import {
  type AllowedNames,
  CertReloader,
  type Expectations,
  listInvalidCertificates,
  listRejections,
  type NameService,
  protocolOptions,
  provideSelfSigned,
  type Rejection,
  readCredentials,
  renewSelfSigned,
  TlsAcceptor,
  TlsDialer,
  type TlsFiles,
  warnAboutSharedKeys,
  watchValidity,
} from "../../platform/tls/index.ts";
import type { PeerRoutes } from "../peer/index.ts";

export interface MemberTls {
  /** For client and metrics listeners; undefined if none of them uses TLS. */
  readonly clients: TlsAcceptor | undefined;
  readonly peers: TlsAcceptor | undefined;
  readonly peerRoutes: PeerRoutes;
  /** Describes the invalid certificates, for systemd's status line. */
  listInvalidCertificates(): readonly string[];
  listRejections(): readonly Rejection[];
  /** Reads all files now, changed or not. */
  reload(): Promise<void>;
  stop(): void;
}

export interface TlsDeps {
  /** Replaces the default interval at which the files are checked for changes. */
  readonly pollIntervalMs?: number;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly metrics: Pick<EtcdMetrics, "etcd_server_certificate_expiry_timestamp_seconds">;
}

export type Resolved = Pick<RunResolution, "settings" | "provenance">;

/** The TLS settings and files for either client traffic or peer traffic. */
export interface Side {
  readonly side: "client" | "peer";
  readonly reloader: CertReloader;
  /** The member created its certificate itself. */
  readonly isSelfSigned: boolean;
  readonly requiresClientCert: boolean;
  readonly allowed: AllowedNames;
  readonly timers: readonly Timer[];
}

/** @throws {Error} for a file that cannot be used, in one line that names it and its setting */
export async function openMemberTls(resolved: Resolved, deps: TlsDeps): Promise<MemberTls> {
  const { clock, logger } = deps;
  const { settings } = resolved;
  const clients = groupListeners(settings).client.some(isTls) ? await openSide("client", resolved, deps) : undefined;
  const peers = await openSide("peer", resolved, deps);
  const names = settings.peerSkipClientSanVerification ? {} : { names: nameService };
  // Members found by DNS discovery may have a certificate for the domain.
  const isForDomain = settings.discoverySrv !== "" && settings.peerTrustedCaFile === "";
  const sides = clients === undefined ? [peers] : [clients, peers];
  const peerDialer = new TlsDialer({
    ...peers,
    isUnverified: peers.isSelfSigned,
    ...(isForDomain && { serverName: settings.discoverySrv }),
    clock,
  });
  const rejections = sides
    .filter(({ isSelfSigned }) => !isSelfSigned)
    .map((side) => trackRejections(side, resolved, clock));
  return {
    listRejections: () => rejections.flatMap((list) => list()),
    clients: clients && new TlsAcceptor({ ...clients, protocols: ["h2", "http/1.1"], clock, logger }),
    peers: groupListeners(settings).peer.some(isTls)
      ? new TlsAcceptor({ ...peers, ...names, protocols: ["http/1.1"], clock, logger })
      : undefined,
    peerRoutes: { tls: peerDialer, env: process.env },
    listInvalidCertificates: () => [
      ...new Set(sides.flatMap(({ reloader }) => listInvalidCertificates(reloader, clock.wallMs()))),
    ],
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

/** Certificates are verified once for each reload, as the conditions are listed often. */
function trackRejections({ side, reloader }: Side, resolved: Resolved, clock: Clock): () => readonly Rejection[] {
  const [files, expectations] = [listTlsFiles(side, resolved), findExpectations(side, resolved.settings)];
  let rejections: readonly Rejection[] | undefined;
  reloader.onChange(() => (rejections = undefined));
  return () => {
    if (expectations === undefined) return [];
    rejections ??= listRejections({ files, credentials: reloader.current }, { ...expectations, nowMs: clock.wallMs() });
    return rejections;
  };
}

/** What a member would report after a start with these settings. Files that cannot be used are skipped. */
export async function previewRejections(resolved: Resolved, now: Date): Promise<Rejection[]> {
  const preview = async (side: Side["side"]): Promise<Rejection[]> => {
    const [files, expectations] = [listTlsFiles(side, resolved), findExpectations(side, resolved.settings)];
    if (expectations === undefined) return [];
    const credentials = await readCredentials(files, { readFile, nextTurn: async () => {} }).catch(() => undefined);
    return credentials ? listRejections({ files, credentials }, { ...expectations, nowMs: now.getTime() }) : [];
  };
  return [...(await preview("client")), ...(await preview("peer"))];
}

/** Undefined if the side has no TLS listener. */
function findExpectations(side: Side["side"], settings: Settings): Expectations | undefined {
  if (!groupListeners(settings)[side].some(isTls)) return undefined;
  if (side === "client") {
    return { hosts: listHosts(settings.advertiseClientUrls.filter(isTls)), sharesCas: false, isClientToo: false };
  }
  const hasCas = settings.peerTrustedCaFile !== "";
  const isForDomain = settings.discoverySrv !== "" && !hasCas;
  const hosts = isForDomain ? [] : listHosts(settings.initialAdvertisePeerUrls.filter(isTls));
  return { hosts, sharesCas: true, isClientToo: hasCas || settings.peerClientCertAuth };
}

/**
 * Returns the TLS options for calls to other members' client ports. Without a client certificate, the listener's
 * certificate is used.
 */
export function tlsAsClient(settings: Settings): TlsOptions {
  const { certFile, keyFile, clientCertFile, clientKeyFile, trustedCaFile, autoTls } = settings;
  const [cert, key] = clientCertFile === "" ? [certFile, keyFile] : [clientCertFile, clientKeyFile];
  return {
    ...(cert !== "" && { certFile: cert, keyFile: key }),
    ...(trustedCaFile !== "" && { caFile: trustedCaFile }),
    // Members cannot verify each other's self-signed certificates.
    insecureSkipVerify: autoTls && certFile === "",
  };
}

/** The settings with the files of each side. */
const fileSettings = {
  client: {
    cert: "certFile",
    key: "keyFile",
    clientCert: "clientCertFile",
    clientKey: "clientKeyFile",
    caBundle: "trustedCaFile",
    revoked: "clientCrlFile",
  },
  peer: {
    cert: "peerCertFile",
    key: "peerKeyFile",
    clientCert: "peerClientCertFile",
    clientKey: "peerClientKeyFile",
    caBundle: "peerTrustedCaFile",
    revoked: "peerCrlFile",
  },
} as const satisfies Record<Side["side"], Record<keyof TlsFiles, keyof Settings>>;

function listTlsFiles(side: Side["side"], { settings, provenance }: Resolved): TlsFiles {
  const named = Object.entries(fileSettings[side]).flatMap(([role, name]) =>
    settings[name] === "" ? [] : [[role, { setting: `--${provenance[name].flag}`, path: settings[name] }] as const],
  );
  return Object.fromEntries(named);
}

/**
 * Loads and watches the TLS files of one side. As in upstream, peers with self-signed certificates do not request
 * certificates from each other.
 */
export async function openSide(side: Side["side"], resolved: Resolved, deps: TlsDeps): Promise<Side> {
  const { clock, logger, metrics } = deps;
  const { settings } = resolved;
  const given = listTlsFiles(side, resolved);
  const isAuto = side === "client" ? settings.autoTls : settings.peerAutoTls;
  const isSelfSigned = isAuto && given.cert === undefined;
  const timers: Timer[] = [];
  let files = given;
  if (isSelfSigned) {
    const making = {
      directory: join(settings.dataDir, "fixtures", side),
      hosts: listHosts(groupListeners(settings)[side]),
      validityYears: settings.selfSignedCertValidityYears,
      clock,
      logger,
    };
    const { cert, key } = await provideSelfSigned(making);
    timers.push(renewSelfSigned(making));
    const setting = side === "client" ? "--auto-tls" : "--peer-auto-tls";
    const own = { cert: { setting, path: cert }, key: { setting, path: key } };
    files = side === "client" ? { ...given, ...own } : own;
  }
  await warnAboutSharedKeys(files, logger);
  const requiresClientCert = files.caBundle !== undefined || (settings[clientCertAuthSettings[side]] && !isSelfSigned);
  const reloader = await CertReloader.open({
    side,
    files,
    protocol: protocolOptions({
      minVersion: settings.tlsMinVersion,
      maxVersion: settings.tlsMaxVersion,
      cipherSuites: settings.cipherSuites,
    }),
    requiresClientCert,
    clock,
    logger,
    readFile,
    pollIntervalMs: deps.pollIntervalMs,
  });
  reloader.onChange(() => void warnAboutSharedKeys(files, logger));
  const report = (setting: string, endSeconds: number) =>
    metrics.etcd_server_certificate_expiry_timestamp_seconds.labels(setting).set(endSeconds);
  timers.push(watchValidity(files, reloader, { isMember: side === "peer", clock, logger, report }));
  return { side, reloader, isSelfSigned, requiresClientCert, timers, allowed: allowedIn(settings, side) };
}

const clientCertAuthSettings = { client: "clientCertAuth", peer: "peerClientCertAuth" } as const;

function allowedIn(settings: Settings, side: Side["side"]): AllowedNames {
  if (side === "client") return { commonNames: [], hostnames: settings.clientCertAllowedHostname };
  return { commonNames: settings.peerCertAllowedCn, hostnames: settings.peerCertAllowedHostname };
}

function groupListeners(settings: Settings): Record<Side["side"], readonly EtcdUrl[]> {
  const { listenClientUrls, listenClientHttpUrls, listenMetricsUrls, listenPeerUrls } = settings;
  return { client: [...listenClientUrls, ...listenClientHttpUrls, ...listenMetricsUrls], peer: listenPeerUrls };
}

export function isTls({ scheme }: Pick<EtcdUrl, "scheme">): boolean {
  return scheme === "https" || scheme === "unixs";
}

function listHosts(urls: readonly EtcdUrl[]): string[] {
  return urls.flatMap((url) => (url.kind === "tcp" ? [url.host] : []));
}

const nameService: NameService = { addressesOf: lookupHost, namesOf: lookupNames };
