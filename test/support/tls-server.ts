// Servers that accept only clients with a certificate.

import { rm } from "node:fs/promises";
import { join } from "node:path";
import type { CertificateFiles, RsaCa } from "../../src/client/core/testing/certificates.ts";
import { reservePort } from "../../src/platform/base/testing/reserve-port.ts";
import { EtcdProcess, withQuickPasswords } from "./etcd-process.ts";
import { getText } from "./get-text.ts";
import { type ServerKind, serverCommand } from "./server.ts";

/** The server's certificate and its trusted CAs. */
export interface TlsIdentity {
  readonly ca: RsaCa;
  /** For localhost and 127.0.0.1. */
  readonly server: CertificateFiles;
  /** Of an accepted client, to check whether the server is ready. */
  readonly client: CertificateFiles;
  /** For the data of upstream etcd. */
  readonly directory: string;
}

export interface TlsServer {
  /** `127.0.0.1:<port>` */
  readonly endpoint: string;
  stop(): Promise<void>;
}

/** Resolves when it responds. The caller stops it. */
export async function startTlsServer(
  kind: ServerKind,
  identity: TlsIdentity,
  extraArgs: readonly string[] = [],
): Promise<TlsServer> {
  const { ca, directory, server } = identity;
  const endpoint = `127.0.0.1:${await reservePort()}`;
  const dataDir = join(directory, `data-${endpoint.split(":")[1]}`);
  const command = [
    ...serverCommand(kind),
    "--data-dir",
    dataDir,
    "--listen-client-urls",
    `https://${endpoint}`,
    "--advertise-client-urls",
    "http://localhost:2379",
    "--listen-peer-urls",
    `http://127.0.0.1:${await reservePort()}`,
    "--initial-advertise-peer-urls",
    "http://localhost:2380",
    "--initial-cluster",
    "default=http://localhost:2380",
    "--cert-file",
    server.cert,
    "--key-file",
    server.key,
    "--trusted-ca-file",
    ca.caFile,
    "--client-cert-auth",
    ...withQuickPasswords(extraArgs),
  ];
  const started = new EtcdProcess(command);
  const stop = async () => {
    await started.kill();
    await rm(dataDir, { recursive: true, force: true });
  };
  try {
    await started.waitUntilReady(() => isReady(endpoint, identity));
  } catch (error) {
    await stop();
    throw error;
  }
  return { endpoint, stop };
}

/** The cluster version is the last thing that a new member itself sets. */
async function isReady(endpoint: string, { ca, client }: TlsIdentity): Promise<boolean> {
  const tls = { caFile: ca.caFile, ...client };
  const response = await getText(`https://${endpoint}/version`, { tls, withinMs: 5_000 });
  return response !== undefined && /"etcdcluster":"3\.[1-9]/.test(response.body);
}
