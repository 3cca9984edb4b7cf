// Three machines, simulated by loopback addresses with a directory each. The printed commands copy the files there,
// without ssh.
import assert from "node:assert/strict";
import { once } from "node:events";
import { cp, mkdir, readFile, rename } from "node:fs/promises";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { connect } from "node:tls";
import { freeAddress, loopbackHost, otherLoopbackHosts } from "../../support/addresses.ts";
import type { Cluster } from "../../support/cluster/cluster.ts";
import type { ClusterMember } from "../../support/cluster/member.ts";
import { runCommand } from "../../support/command.ts";
import { copyFiles } from "../../support/copy-files.ts";
import type { ClientTls } from "../../support/etcd-client.ts";
import { getText } from "../../support/get-text.ts";
import { ownCommand } from "../../support/own-command.ts";
import { temporaryDirectory } from "../../support/temporary-directory.ts";

const hosts = [loopbackHost, ...otherLoopbackHosts];
const names = ["m1", "m2", "m3"];

class Machines {
  readonly #directory: string;

  constructor(directory: string) {
    this.#directory = directory;
  }

  /** A path on a machine. The CA is on the first one. */
  at(name: string, ...path: readonly string[]): string {
    return join(this.#directory, name, ...path);
  }

  tls(name: string): ClientTls {
    const [caFile, cert, key] = ["ca.crt", `${name}.crt`, `${name}.key`].map((file) => this.at(name, "pki", file));
    return { caFile: caFile!, cert: cert!, key: key! };
  }

  /** Runs etcdctl on the first machine. @returns standard output */
  ctl(...args: readonly string[]): Promise<string> {
    return this.ctlOn("m1", ...args);
  }

  async ctlOn(name: string, ...args: readonly string[]): Promise<string> {
    const { exit, stdout, stderr } = await this.tryCtl(name, ...args);
    assert.equal(exit, 0, stderr);
    return stdout;
  }

  tryCtl(name: string, ...args: readonly string[]) {
    const [program, ...own] = ownCommand("etcdctl");
    return runCommand(program, [...own, ...args, "--file", this.at(name, "etcd.conf")]);
  }

  /** Runs the printed commands. */
  carry(printed: string): Promise<void> {
    const to = names.map((name) => ({ name, directory: this.at(name) }));
    return copyFiles(printed, { from: to[0]!, to });
  }

  /** Copies a client's current files, as for another machine. */
  async clientFiles(name: string, directory: string): Promise<ClientTls> {
    const [from, to] = [this.at("m1", "ca", "clients", name), this.at("clients", directory)];
    await cp(from, `${to}.new`, { recursive: true });
    await rename(`${to}.new`, to);
    const [caFile, cert, key] = ["ca.crt", `${name}.crt`, `${name}.key`].map((file) => join(to, file));
    return { caFile: caFile!, cert: cert!, key: key! };
  }
}

export async function initialize(t: TestContext, flags: readonly string[] = ["--offline-ca"]) {
  const machines = new Machines(await temporaryDirectory(t));
  await mkdir(machines.at("clients"));
  const [client, peer] = [await freeAddress(), await freeAddress()].map((address) => address.split(":")[1]!);
  const cluster = names.map((name, n) => `${name}=${hosts[n]}`).join(",");
  const ports = ["--client-port", client!, "--peer-port", peer!];
  const place = ["--name", "m1", "--data-dir", machines.at("data"), ...ports];
  const printed = await machines.ctl("init", "--tls", ...flags, "--cluster", cluster, ...place);
  await machines.carry(printed);
  const members = names.map((name, n) => ({
    kind: "appliance" as const,
    name,
    tls: machines.tls(name),
    place: { client: `${hosts[n]}:${client}`, peer: `${hosts[n]}:${peer}`, launcher: [] },
    args: ["--config-file", machines.at(name, "etcd.conf")],
  }));
  return { machines, printed, members, ports };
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
export async function revokeClient(machines: Machines, cluster: Cluster): Promise<number> {
  await machines.ctl("certs", "issue", "client", "alice");
  const alice = await machines.clientFiles("alice", "alice");
  const sockets = await Promise.all(cluster.members.map((one) => openConnection(one, alice)));
  const ends = sockets.map((socket) => once(socket, "close"));
  const list = await machines.ctl("certs", "revoke", "alice");
  const sinceMs = performance.now();
  await machines.carry(list);
  await Promise.all(ends);
  const tookMs = performance.now() - sinceMs;
  const { clientUrl } = cluster.members[2]!;
  assert.equal(await getText(`${clientUrl}/version`, { tls: alice }), undefined);
  return tookMs;
}
