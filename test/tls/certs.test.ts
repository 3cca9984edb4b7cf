// A secure cluster made with `etcdctl init --tls` and `etcdctl certs` only. Three machines are simulated by loopback addresses with a
// folder each. The printed commands copy the files there, without ssh.
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { once } from "node:events";
import { cp, mkdir, readFile, rename, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { connect } from "node:tls";
import { promisify } from "node:util";
import { Cluster } from "../cluster/support/cluster.ts";
import { eventually } from "../cluster/support/eventually.ts";
import { Load } from "../cluster/support/load.ts";
import type { ClusterMember } from "../cluster/support/member.ts";
import { requireOfficial } from "../official.ts";
import { freeAddress, loopbackHost, otherLoopbackHosts } from "../support/addresses.ts";
import { runCommand } from "../support/command.ts";
import type { ClientTls } from "../support/etcd-client.ts";
import { EtcdProcess } from "../support/etcd-process.ts";
import { getText } from "../support/get-text.ts";
import { ownCommand } from "../support/own-command.ts";
import { temporaryDirectory } from "../support/temporary-directory.ts";
import { newConnections } from "./new-connections.ts";

const hosts = [loopbackHost, ...otherLoopbackHosts];
const names = ["m1", "m2", "m3"];
const carrying = /^ {2}tar -cC (\S+) (.+) \| ssh root@(\S+) tar -xC \S+$/gm;

class Machines {
  readonly #folder: string;

  constructor(folder: string) {
    this.#folder = folder;
  }

  /** A path on a machine. The authority is on the first one. */
  at(name: string, ...path: readonly string[]): string {
    return join(this.#folder, name, ...path);
  }

  tls(name: string): ClientTls {
    const [caFile, cert, key] = ["ca.crt", `${name}.crt`, `${name}.key`].map((file) =>
      this.at(name, "pki", file),
    );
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
  async carry(printed: string): Promise<void> {
    for (const [, from, files, host] of printed.matchAll(carrying)) {
      const name = names[hosts.indexOf(host!)]!;
      await mkdir(this.at(name), { recursive: true });
      const script = `tar -cC "$1" ${files} | tar -xC "$2"`;
      await promisify(execFile)("sh", ["-c", script, "sh", from!, this.at(name)]);
      if (!files!.includes("etcd.conf")) continue;
      // Real machines use the same path; here they share a file system.
      const conf = await readFile(this.at(name, "etcd.conf"), "utf8");
      const moved = conf.replaceAll(this.at("m1", "pki"), this.at(name, "pki"));
      await writeFile(this.at(name, "etcd.conf"), moved);
    }
  }

  /** Copies a client's current files, as for another machine. */
  async clientFiles(name: string, folder: string): Promise<ClientTls> {
    const [from, to] = [this.at("m1", "ca", "clients", name), this.at("clients", folder)];
    await cp(from, `${to}.new`, { recursive: true });
    await rename(`${to}.new`, to);
    const [caFile, cert, key] = ["ca.crt", `${name}.crt`, `${name}.key`].map((file) =>
      join(to, file),
    );
    return { caFile: caFile!, cert: cert!, key: key! };
  }
}

async function initialize(t: TestContext) {
  const machines = new Machines(await temporaryDirectory(t));
  await mkdir(machines.at("clients"));
  const [client, peer] = [await freeAddress(), await freeAddress()].map(
    (address) => address.split(":")[1]!,
  );
  const cluster = names.map((name, n) => `${name}=${hosts[n]}`).join(",");
  const ports = ["--client-port", client!, "--peer-port", peer!];
  const place = ["--name", "m1", "--data-dir", machines.at("data"), ...ports];
  const printed = await machines.ctl("init", "--tls", "--cluster", cluster, ...place);
  await machines.carry(printed);
  const members = names.map((name, n) => ({
    ...{ kind: "ours" as const, name, tls: machines.tls(name) },
    place: { client: `${hosts[n]}:${client}`, peer: `${hosts[n]}:${peer}`, launcher: [] },
    args: ["--config-file", machines.at(name, "etcd.conf")],
  }));
  return { machines, printed, members, ports };
}

/** Resolves when both ports of all members use the new files. */
async function readAgain(members: readonly ClusterMember[], change: () => Promise<void>) {
  const from = members.map((member) => member.logEnd);
  await change();
  for (const side of ["client", "peer"]) {
    const read = new RegExp(`read the TLS files again","side":"${side}"`);
    await Promise.all(members.map((member, n) => member.logShows(read, from[n]!)));
  }
}

/** An open connection to a member. */
async function openConnection(member: ClusterMember, { caFile, cert, key }: ClientTls) {
  const [host, port] = member.endpoint.split(":");
  const files = {
    ca: await readFile(caFile),
    cert: await readFile(cert),
    key: await readFile(key),
  };
  const socket = connect({ host: host!, port: Number(port), ...files });
  socket.on("error", () => {});
  socket.write("GET /version HTTP/1.1\r\nHost: localhost\r\n\r\n");
  await once(socket, "data");
  return socket;
}

test("certificates and the authority of a new cluster are replaced under load, and a revoked client is disconnected", async (t) => {
  const etcdctl = requireOfficial(t, "etcdctl");
  if (etcdctl === undefined) return;
  const { machines, printed, members } = await initialize(t);
  await Cluster.with({ members }, async (cluster) => {
    const credentials = /export (ETCDCTL_CACERT=.*)/.exec(printed)![1]!;
    const env = Object.fromEntries(credentials.split(" ").map((pair) => pair.split("=")));
    const endpoints = ["--endpoints", cluster.members[0]!.clientUrl];
    const official = (...args: string[]) =>
      runCommand(etcdctl, [...args, ...endpoints], { env: { ...env, ETCDCTL_API: "3" } });
    const health = await official("endpoint", "health", "--cluster");
    assert.equal((health.stdout + health.stderr).match(/is healthy/g)?.length, 3);
    assert.equal((await official("put", "a", "1")).stdout, "OK\n");

    const load = await Load.start(cluster);
    const change = async (command: string) => {
      await readAgain(cluster.members, async () => {
        await machines.carry(await machines.ctl("certs", ...command.split(" ")));
      });
      await load.goesOn(50);
    };
    await change("renew --all");

    // Revocation.
    await machines.ctl("certs", "issue", "client", "app", "alice");
    const alice = await machines.clientFiles("alice", "alice");
    const sockets = await Promise.all(cluster.members.map((one) => openConnection(one, alice)));
    const ends = sockets.map((socket) => once(socket, "close"));
    const list = await machines.ctl("certs", "revoke", "alice");
    const sinceMs = performance.now();
    await machines.carry(list);
    await Promise.all(ends);
    const tookMs = performance.now() - sinceMs;
    assert.ok(tookMs < 1_000, `a revoked client was out after ${tookMs} ms`);
    const { clientUrl } = cluster.members[2]!;
    assert.equal(await getText(`${clientUrl}/version`, { tls: alice }), undefined);

    // A new authority.
    const fresh = newConnections(cluster, await machines.clientFiles("app", "app-0"));
    for (const step of [1, 2, 3]) {
      await change("rotate-ca");
      fresh.use(await machines.clientFiles("app", `app-${step}`));
      await load.goesOn(50);
    }
    const { made, failures } = await fresh.end();
    assert.deepEqual(failures, []);
    assert.ok(made > 30, `${made} new connections`);
    t.diagnostic(`revoked client out after ${Math.round(tookMs)} ms; ${made} new connections`);
    assert.equal((await load.finish()).unknown, 0);
    const [member] = cluster.members;
    await member!.stop();
    member!.secure(machines.tls("m1"));
    member!.start();
    await member!.ready();
    assert.equal((await official("get", "a")).stdout, "a\n1\n");
    const old = await machines.clientFiles("app", "latest");
    const stale = { ...old, ...pairOf(machines.at("clients", "app-0")) };
    assert.equal(await getText(`${clientUrl}/version`, { tls: stale }), undefined);
  });
});

function pairOf(folder: string): Pick<ClientTls, "cert" | "key"> {
  return { cert: join(folder, "app.crt"), key: join(folder, "app.key") };
}

test("a new authority does not sign before all members trust it", async (t) => {
  const { machines, members } = await initialize(t);
  await Cluster.with({ members }, async (cluster) => {
    const first = await machines.ctl("certs", "rotate-ca");
    const refused = await machines.tryCtl("m1", "certs", "rotate-ca");
    assert.equal(refused.exit, 1);
    assert.match(
      refused.stderr,
      /not all members are ready: m2 \(https:.*, m3 \(https:.*copy the files/,
    );
    await machines.carry(first);
    const second = await machines.ctl("certs", "rotate-ca");
    assert.match(second, /^Step 2 of 3/);
    const early = await machines.tryCtl("m1", "certs", "rotate-ca");
    assert.match(early.stderr, /not all members are ready: m2/);
    await machines.carry(second);
    assert.match(await machines.ctl("certs", "rotate-ca"), /^Step 3 of 3/);
    // Clients cannot connect to the peer port.
    await machines.ctl("certs", "issue", "client", "app");
    const app = await machines.clientFiles("app", "app");
    const peerUrl = `${cluster.members[0]!.peerUrl}/version`;
    assert.equal(await getText(peerUrl, { tls: app }), undefined);
    assert.equal((await getText(peerUrl, { tls: machines.tls("m1") }))?.status, 200);
  });
});

test("another machine joins with its certificate", async (t) => {
  const { machines, members, ports } = await initialize(t);
  await Cluster.with({ members: members.slice(0, 1) }, async (cluster) => {
    const [host] = otherLoopbackHosts;
    const url = cluster.members[0]!.clientUrl;
    await machines.carry(await machines.ctl("certs", "issue", "member", `m2=${host}`));
    const data = machines.at("m2", "data");
    const place = ["--name", "m2", "--address", host, "--data-dir", data, "--endpoints", url];
    const printed = await machines.ctlOn(
      ...(["m2", "init", "--tls", "--join", "--add", "--force", ...place, ...ports] as const),
    );
    const [program, ...own] = ownCommand("etcd");
    const conf = machines.at("m2", "etcd.conf");
    const joined = new EtcdProcess([program, ...own, "--config-file", conf]);
    try {
      await eventually("the new member answers", async () => {
        const answer = await getText(`${printed.match(/https:\S+/g)!.at(-1)}/health`, {
          tls: machines.tls("m2"),
        });
        return answer?.status === 200;
      });
    } finally {
      await joined.kill();
    }
  });
});

test("members of upstream etcd can use the same files", async (t) => {
  if (requireOfficial(t, "etcd") === undefined) return;
  const { machines, members } = await initialize(t);
  const others = members.map((member) => {
    if (member.name === "m1") return member;
    const list = machines.at(member.name, "pki", "revoked.crl");
    const lists = ["--client-crl-file", list, "--peer-crl-file", list];
    const args = [...lists, "--peer-cert-allowed-hostname", "etcd-member"];
    return { ...member, kind: "official" as const, args };
  });
  await Cluster.with({ members: others }, async (cluster) => {
    await machines.ctl("certs", "issue", "client", "alice", "bob");
    const [alice, bob] = [
      await machines.clientFiles("alice", "alice"),
      await machines.clientFiles("bob", "bob"),
    ];
    await machines.carry(await machines.ctl("certs", "revoke", "alice"));
    for (const { clientUrl } of cluster.members.slice(1)) {
      assert.equal(await getText(`${clientUrl}/version`, { tls: alice }), undefined);
      assert.equal((await getText(`${clientUrl}/version`, { tls: bob }))?.status, 200);
    }
    await machines.carry(await machines.ctl("certs", "renew", "--all"));
    for (const member of cluster.members) {
      await member.stop();
      member.secure(machines.tls(member.name));
      member.start();
      await cluster.ready();
    }
  });
});
