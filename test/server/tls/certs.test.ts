// A secure cluster made with `etcdctl init --tls` and `etcdctl certs` only.
import assert from "node:assert/strict";
import { once } from "node:events";
import { join } from "node:path";
import { test } from "node:test";
import { otherLoopbackHosts } from "../../support/addresses.ts";
import { Cluster } from "../../support/cluster/cluster.ts";
import { eventually } from "../../support/cluster/eventually.ts";
import { Load, longTimeouts } from "../../support/cluster/load.ts";
import { runCommand } from "../../support/command.ts";
import type { ClientTls } from "../../support/etcd-client.ts";
import { getText } from "../../support/get-text.ts";
import { requireUpstream } from "../../support/upstream.ts";
import {
  copyClientFiles,
  distribute,
  initialize,
  openConnection,
  readAgain,
  revokeClient,
  tlsOf,
} from "./certs-cluster.ts";
import { newConnections } from "./new-connections.ts";

test("certificates and the CA of a new cluster are replaced under load, and a revoked client is disconnected", async (t) => {
  const etcdctl = requireUpstream(t, "etcdctl");
  if (etcdctl === undefined) return;
  const { hosts, m1, printed, members } = await initialize(t);
  await Cluster.with({ members }, async (cluster) => {
    const credentials = /export (ETCDCTL_CACERT=.*?) +#/.exec(printed)![1]!;
    const env = Object.fromEntries(credentials.split(" ").map((pair) => pair.split("=")));
    const endpoints = ["--endpoints", cluster.members[0]!.clientUrl];
    const upstream = (...args: string[]) =>
      runCommand(etcdctl, [...args, ...endpoints], { env: { ...env, ETCDCTL_API: "3" } });
    const health = await upstream("endpoint", "health", "--cluster");
    assert.equal((health.stdout + health.stderr).match(/is healthy/g)?.length, 3);
    assert.equal((await upstream("put", "a", "1")).stdout, "OK\n");

    const load = await Load.start(cluster, longTimeouts);
    const change = async (command: string) => {
      await readAgain(cluster.members, async () => {
        await distribute(hosts, await m1.ctl("certs", ...command.split(" ")));
      });
      await load.goesOn(50);
    };
    await change("renew --all");

    // Revocation.
    await m1.ctl("certs", "issue", "client", "app");
    const tookMs = await revokeClient(hosts, cluster);
    const { clientUrl } = cluster.members[2]!;

    // A new CA.
    const fresh = newConnections(cluster, await copyClientFiles(m1, "app", { copy: "app-0" }));
    for (const step of [1, 2]) {
      await change("rotate-ca");
      fresh.use(await copyClientFiles(m1, "app", { copy: `app-${step}` }));
      await load.goesOn(50);
    }
    assert.equal((await load.finish()).unknown, 0);
    // The last step closes the connections of the old CA, which those of the load are too.
    const oldFiles = { ...tlsOf(m1), ...pairOf(m1.at("copies", "app-0")) };
    const isClosed = once(await openConnection(cluster.members[1]!, oldFiles), "close");
    const from = cluster.members[1]!.logEnd;
    await readAgain(cluster.members, async () => distribute(hosts, await m1.ctl("certs", "rotate-ca")));
    await Promise.all([isClosed, cluster.members[1]!.logShows(/on client endpoint.*no longer among the CAs/, from)]);
    await eventually("there were enough new connections", async () => fresh.made > 30);
    const { made, failures } = await fresh.end();
    assert.deepEqual(failures, []);
    t.diagnostic(`revoked client out after ${Math.round(tookMs)} ms; ${made} new connections`);
    for (const one of cluster.members) one.secure(tlsOf(hosts.find(({ name }) => name === one.name)!));
    const [member] = cluster.members;
    await member!.stop();
    member!.start();
    await member!.ready();
    assert.equal((await upstream("get", "a")).stdout, "a\n1\n");
    const old = await copyClientFiles(m1, "app", { copy: "latest" });
    const stale = { ...old, ...pairOf(m1.at("copies", "app-0")) };
    assert.equal(await getText(`${clientUrl}/version`, { tls: stale }), undefined);
  });
});

function pairOf(directory: string): Pick<ClientTls, "cert" | "key"> {
  return { cert: join(directory, "app.crt"), key: join(directory, "app.key") };
}

test("a new CA does not sign before all members trust it", async (t) => {
  const { hosts, m1, members } = await initialize(t);
  await Cluster.with({ members }, async (cluster) => {
    const first = await m1.ctl("certs", "rotate-ca");
    const refused = await m1.tryCtl(["certs", "rotate-ca"]);
    assert.equal(refused.exit, 1);
    assert.match(refused.stderr, /not all members are ready: m2 \(https:.*, m3 \(https:.*copy the files/);
    await distribute(hosts, first);
    const second = await m1.ctl("certs", "rotate-ca");
    assert.match(second, /^Step 2 of 3/);
    const early = await m1.tryCtl(["certs", "rotate-ca"]);
    assert.match(early.stderr, /not all members are ready: m2/);
    await distribute(hosts, second);
    assert.match(await m1.ctl("certs", "rotate-ca"), /^Step 3 of 3/);
    // Clients cannot connect to the peer port.
    await m1.ctl("certs", "issue", "client", "app");
    const app = await copyClientFiles(m1, "app");
    const peerUrl = `${cluster.members[0]!.peerUrl}/version`;
    assert.equal(await getText(peerUrl, { tls: app }), undefined);
    assert.equal((await getText(peerUrl, { tls: tlsOf(m1) }))?.status, 200);
  });
});

test("another machine joins with its certificate", async (t) => {
  const { hosts, m1, members } = await initialize(t);
  await Cluster.with({ members: members.slice(0, 1) }, async (cluster) => {
    const [host] = otherLoopbackHosts;
    const url = cluster.members[0]!.clientUrl;
    await distribute(hosts, await m1.ctl("certs", "issue", "member", `m2=${host}`));
    const data = hosts[1].at("data");
    const place = ["--name", "m2", "--address", host, "--data-dir", data, "--endpoints", url];
    const printed = await hosts[1].ctl("init", "--tls", "--join", "--add", "--force", ...place, ...m1.portFlags);
    hosts[1].start();
    try {
      await eventually("the new member answers", async () => {
        const response = await getText(`${printed.match(/https:\S+/g)!.at(-1)}/health`, { tls: tlsOf(hosts[1]) });
        return response?.status === 200;
      });
    } finally {
      await hosts[1].kill();
    }
  });
});

test("members of upstream etcd can use the files of a shared CA, which are copied to them", async (t) => {
  if (requireUpstream(t, "etcd") === undefined) return;
  const { hosts, m1, members } = await initialize(t, []);
  const others = members.map((member) => {
    if (member.name === "m1") return member;
    const list = hosts.find(({ name }) => name === member.name)!.at("pki", "revoked.crl");
    const lists = ["--client-crl-file", list, "--peer-crl-file", list];
    const args = [...lists, "--peer-cert-allowed-hostname", "etcd-member"];
    return { ...member, kind: "upstream" as const, args };
  });
  await Cluster.with({ members: others }, async (cluster) => {
    await m1.ctl("certs", "issue", "client", "alice", "bob");
    const [alice, bob] = [await copyClientFiles(m1, "alice"), await copyClientFiles(m1, "bob")];
    await distribute(hosts, await m1.ctl("certs", "revoke", "alice"));
    for (const { clientUrl } of cluster.members.slice(1)) {
      assert.equal(await getText(`${clientUrl}/version`, { tls: alice }), undefined);
      assert.equal((await getText(`${clientUrl}/version`, { tls: bob }))?.status, 200);
    }
    await distribute(hosts, await m1.ctl("certs", "renew", "--all"));
    for (const member of cluster.members) {
      await member.stop();
      member.secure(tlsOf(hosts.find(({ name }) => name === member.name)!));
      member.start();
      await cluster.ready();
    }
  });
});
