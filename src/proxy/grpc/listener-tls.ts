import { readFile } from "node:fs/promises";
import { join } from "node:path";
import type { Clock, Logger } from "../../platform/base/index.ts";
import type { Metrics } from "../../platform/host/index.ts";
import {
  CertReloader,
  protocolOptions,
  provideSelfSigned,
  renewSelfSigned,
  TlsAcceptor,
  type TlsFiles,
  warnAboutSharedKeys,
  watchValidity,
} from "../../platform/tls/index.ts";
import type { ListenerTlsSettings } from "./settings.ts";

interface TlsDeps {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly metrics: Metrics;
}

export interface ListenerTls {
  readonly acceptor: TlsAcceptor;
  /** Reads the files again, changed or not. */
  reload(): Promise<void>;
}

/** TLS for clients of the proxy; undefined without any of its settings. @throws {TlsFileError} */
export async function openListenerTls(
  settings: ListenerTlsSettings,
  { host, clock, logger, metrics }: TlsDeps & { readonly host: string },
): Promise<ListenerTls | undefined> {
  const files = await resolveTlsFiles(settings, { host, clock, logger });
  if (files === undefined) return undefined;
  await warnAboutSharedKeys(files, logger);
  const asksForCertificate = files.caBundle !== undefined;
  const reloader = await CertReloader.open({
    side: "client",
    protocol: protocolOptions(settings),
    files,
    requiresClientCert: asksForCertificate,
    clock,
    logger,
    readFile,
  });
  watchValidity(files, reloader, {
    isMember: false,
    clock,
    logger,
    report: (setting, endSeconds) =>
      metrics.etcd.etcd_server_certificate_expiry_timestamp_seconds.labels(setting).set(endSeconds),
  });
  const acceptor = new TlsAcceptor({
    side: "client",
    reloader,
    requiresClientCert: asksForCertificate,
    clock,
    logger,
    allowed: { commonNames: [], hostnames: [] },
    protocols: ["h2", "http/1.1"],
  });
  return { acceptor, reload: () => reloader.reload() };
}

async function resolveTlsFiles(
  settings: ListenerTlsSettings,
  making: { readonly host: string; readonly clock: Clock; readonly logger: Logger },
): Promise<TlsFiles | undefined> {
  const { certFile, keyFile, caBundleFile, revokedFile, isAuto } = settings;
  const others = {
    ...(caBundleFile !== "" && { caBundle: { setting: "--trusted-ca-file", path: caBundleFile } }),
    ...(revokedFile !== "" && { revoked: { setting: "--client-crl-file", path: revokedFile } }),
  };
  if (certFile !== "") {
    const [cert, key] = [certFile, keyFile];
    return { cert: { setting: "--cert-file", path: cert }, key: { setting: "--key-file", path: key }, ...others };
  }
  if (!isAuto) {
    if (caBundleFile !== "") throw new Error("TLS for clients requires a certificate: set --cert-file and --key-file");
    if (revokedFile !== "") making.logger.warn("--client-crl-file has no effect: clients connect without TLS");
    return undefined;
  }
  const options = {
    directory: join(settings.dataDir, "fixtures", "proxy"),
    hosts: [making.host],
    validityYears: settings.validityYears,
    clock: making.clock,
    logger: making.logger,
  };
  const { cert, key } = await provideSelfSigned(options);
  renewSelfSigned(options);
  const setting = "--auto-tls";
  return { cert: { setting, path: cert }, key: { setting, path: key }, ...others };
}
