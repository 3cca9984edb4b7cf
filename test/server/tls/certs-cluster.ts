// Three machines, simulated by loopback addresses with a directory each. The printed commands copy the files there,
// without ssh.
import assert from "node:assert/strict";
import { once } from "node:events";
import { cp, readFile } from "node:fs/promises";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { connect } from "node:tls";
import { freeAddress, loopbackHost, otherLoopbackHosts } from "../../support/addresses.ts";
import type { Cluster } from "../../support/cluster/cluster.ts";
import type { ClusterMember } from "../../support/cluster/member.ts";
import { copyFiles } from "../../support/copy-files.ts";
import type { ClientTls } from "../../support/etcd-client.ts";
import { getText } from "../../support/get-text.ts";
import { Host } from "../../support/hosts/host.ts";
import { temporaryDirectory } from "../../support/temporary-directory.ts";

/** The CA is on the first one. */
type Hosts = readonly [Host, Host, Host];

function tlsIn(directory: string, name: string): ClientTls {
  const at = (file: string) => join(directory, file);
  return { caFile: at("ca.crt"), cert: at(`${name}.crt`), key: at(`${name}.key`) };
}

export const tlsOf = (host: Host): ClientTls => tlsIn(host.at("pki"), host.name);

/** Runs the commands that were printed on the first host. */
export function distribute(hosts: Hosts, printed: string): Promise<void> {
  return copyFiles(printed, { from: hosts[0], to: hosts });
}

/** Copies a client's current files to `copies/<copy>`, as for another machine. */
export async function copyClientFiles(host: Host, name: string, { copy = name } = {}): Promise<ClientTls> {
  await cp(host.at("ca", "clients", name), host.at("copies", copy), { recursive: true });
  return tlsIn(host.at("copies", copy), name);
}

export async function initialize(t: TestContext, flags: readonly string[] = ["--offline-ca"]) {
  const directory = await temporaryDirectory(t);
  const freePort = async () => Number((await freeAddress()).split(":")[1]);
  const ports = { client: await freePort(), peer: await freePort() };
  const create = (name: string, address: string) =>
    new Host({ name, address, ports, directory: join(directory, name) });
  const m1 = create("m1", loopbackHost);
  const hosts: Hosts = [m1, create("m2", otherLoopbackHosts[0]!), create("m3", otherLoopbackHosts[1]!)];
  const cluster = hosts.map(({ name, address }) => `${name}=${address}`).join(",");
  const place = ["--name", "m1", "--data-dir", join(directory, "data"), ...m1.portFlags];
  const printed = await m1.ctl("init", "--tls", ...flags, "--cluster", cluster, ...place);
  await distribute(hosts, printed);
  const members = hosts.map((host) => ({
    kind: "appliance" as const,
    name: host.name,
    tls: tlsOf(host),
    place: { client: `${host.address}:${ports.client}`, peer: `${host.address}:${ports.peer}`, launcher: [] },
    args: ["--config-file", host.at("etcd.conf")],
  }));
  return { hosts, m1, printed, members };
}

/** Resolves when both ports of all members use the new files. */
export async function readAgain(members: readonly ClusterMember[], change: () => Promise<void>) {
  const from = members.map((member) => member.logEnd);
  await change();
  for (const side of ["client", "peer"]) {
    const read = new RegExp(`reloaded the TLS files","side":"${side}"`);
    await Promise.all(members.map((member, n) => member.logShows(read, from[n]!)));
  }
}

/** An open connection to a member. */
export async function openConnection(member: ClusterMember, { caFile, cert, key }: ClientTls) {
  const [host, port] = member.endpoint.split(":");
  const files = { ca: await readFile(caFile), cert: await readFile(cert), key: await readFile(key) };
  const socket = connect({ host: host!, port: Number(port), ...files });
  socket.on("error", () => {});
  socket.write("GET /version HTTP/1.1\r\nHost: localhost\r\n\r\n");
  await once(socket, "data");
  return socket;
}

/**
 * Revokes the certificate of a client that is connected to every member, and checks that it is rejected from then on.
 * @returns the milliseconds from the start of copying the CRL until all its connections were closed
 */
export async function revokeClient(hosts: Hosts, cluster: Cluster): Promise<number> {
  const [m1] = hosts;
  await m1.ctl("certs", "issue", "client", "alice");
  const alice = await copyClientFiles(m1, "alice");
  const sockets = await Promise.all(cluster.members.map((one) => openConnection(one, alice)));
  const ends = sockets.map((socket) => once(socket, "close"));
  const list = await m1.ctl("certs", "revoke", "alice");
  const sinceMs = performance.now();
  await distribute(hosts, list);
  await Promise.all(ends);
  const tookMs = performance.now() - sinceMs;
  const { clientUrl } = cluster.members[2]!;
  assert.equal(await getText(`${clientUrl}/version`, { tls: alice }), undefined);
  return tookMs;
}
