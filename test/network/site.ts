// Three members and a host for clients, which know each other by name.
import { join } from "node:path";
import type { TestContext } from "node:test";
import { RsaCa } from "../../src/client/core/testing/certificates.ts";
import { Client, type ClientOptions } from "../../src/client/library/index.ts";
import { Cluster } from "../support/cluster/cluster.ts";
import { type MemberSpec, runsUpstream } from "../support/cluster/member.ts";
import { clientPort, Network, peerPort } from "../support/cluster/network/network.ts";
import type { ClientTls } from "../support/etcd-client.ts";
import type { OperationRecord } from "../support/history/records.ts";
import { temporaryDirectory } from "../support/temporary-directory.ts";
import { type DrivenClient, Driver } from "./driver.ts";
import { createGatewayClient } from "./gateway-driver.ts";

export const memberHosts = [1, 2, 3] as const;
export const clientHost = 4;
/** Shorter than the interval between renewals, which would otherwise keep a token valid. */
export const tokenTtlSeconds = 2;
/** Upstream has no v2 API since 3.6. */
export const servesV2 = !runsUpstream("appliance");
const credentials = { user: "app", password: "secret" };

export type Library = "Node" | "Go" | "JSON" | "websocket";

export interface Site {
  readonly network: Network;
  readonly cluster: Cluster;
  readonly proxyTls: ClientTls | undefined;
  readonly security: Pick<ClientOptions, "tls" | "credentials">;
  /** Writes of earlier rows with an unknown outcome. A kernel may deliver them long after their client has closed. */
  readonly unknownWrites: OperationRecord[];
  /** Of the member on this host, through the switch. */
  clientUrl(host: number): string;
  createClient(library: Library): DrivenClient;
}

/** A site with users also has TLS. The test is root by its certificate, and the clients log in with a password. */
export async function startSite(
  t: TestContext,
  { hasUsers, goDriver }: { hasUsers: boolean; goDriver: string },
): Promise<Site> {
  const network = await Network.create(clientHost);
  t.after(() => network.dispose());
  await network.serveNames(t);
  const certificates = hasUsers ? await issueCertificates(t, network) : undefined;
  const scheme = hasUsers ? "https" : "http";
  const clientUrl = (host: number) => `${scheme}://${network.host(host).name}:${clientPort}`;
  const members = memberHosts.map(
    (host): MemberSpec => ({
      kind: "appliance",
      place: { ...network.place(host), peer: `${network.host(host).name}:${peerPort}` },
      args: [
        `--advertise-client-urls=${clientUrl(host)}`,
        `--listen-client-urls=${scheme}://0.0.0.0:${clientPort}`,
        `--listen-peer-urls=${scheme}://0.0.0.0:${peerPort}`,
        ...(servesV2 ? ["--enable-v2"] : []),
      ],
      ...(certificates && { tls: certificates.root }),
    }),
  );
  // The limits of the matrix hold for the default election timeout.
  const cluster = await Cluster.start({
    members,
    args: ["--election-timeout=1000", `--auth-token-ttl=${tokenTtlSeconds}`],
  });
  t.after(() => cluster.dispose());
  if (certificates) await enableUsers({ endpoints: cluster.endpoints, tls: toTlsOptions(certificates.root) });
  const { launcher } = network.host(clientHost);
  const drivers = {
    Node: new Driver([...launcher, process.execPath, join(import.meta.dirname, "node-driver.ts")]),
    Go: new Driver([...launcher, goDriver]),
  };
  for (const driver of Object.values(drivers)) cluster.beforeEnd(() => driver.kill());
  const security = certificates ? { tls: toTlsOptions(certificates.nobody), credentials } : {};
  const createClient = (library: Library) =>
    library === "Node" || library === "Go" ? drivers[library].createClient() : createGatewayClient(library);
  return { network, cluster, security, proxyTls: certificates?.proxy, unknownWrites: [], clientUrl, createClient };
}

async function issueCertificates(
  t: TestContext,
  network: Network,
): Promise<Record<"root" | "nobody" | "proxy", ClientTls>> {
  const ca = new RsaCa(await temporaryDirectory(t));
  await ca.writeCa();
  const hosts = memberHosts.map((host) => network.host(host));
  const sans = {
    dns: ["localhost", ...hosts.map(({ name }) => name)],
    ip: ["127.0.0.1", ...hosts.flatMap(({ address, directAddress }) => [address, directAddress])],
  };
  const issue = async (name: string) => ({ caFile: ca.caFile, ...(await ca.issue(name, sans)) });
  return { root: await issue("root"), nobody: await issue("nobody"), proxy: await issue("") };
}

function toTlsOptions({ caFile, cert, key }: ClientTls): ClientOptions["tls"] {
  return { caFile, certFile: cert, keyFile: key };
}

async function enableUsers(options: ClientOptions): Promise<void> {
  await using client = new Client(options);
  for (const name of ["root", credentials.user]) {
    await client.roles.add(name);
    await client.users.add(name, { password: credentials.password });
    await client.users.grantRole(name, name);
  }
  await client.roles.grant(credentials.user, { access: "readwrite", target: { prefix: "" } });
  await client.auth.enable();
}
