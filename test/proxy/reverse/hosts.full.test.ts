// Goal: proxies as they are deployed, each on a machine of its own. Method: network namespaces on one bridge.
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { connect } from "node:net";
import { test } from "node:test";
import { etcdserverpb, services } from "../../../src/wire/protobuf/index.ts";
import { Cluster } from "../../support/cluster/cluster.ts";
import type { MemberSpec } from "../../support/cluster/member.ts";
import { requireNamespaces } from "../../support/cluster/network/ip.ts";
import { type Host, makeHosts } from "../../support/hosts.ts";
import { skipOutsideCi } from "../../support/skip.ts";
import { ProxyProcess } from "./support/proxy-process.ts";
import { SteadyWatch } from "./support/steady-watch.ts";

const { PutRequest } = etcdserverpb;
const { Put } = services["etcdserverpb.KV"];

const memberOn = ({ address, launcher }: Host): MemberSpec => ({
  kind: "appliance",
  place: { client: `${address}:2379`, peer: `${address}:2380`, launcher },
});

test("ten proxies serve their machines, and one boots while the leader changes", async (t) => {
  if (!requireNamespaces(t)) return;
  const hosts = makeHosts(t, 13);
  const members = hosts.slice(0, 3).map(memberOn);
  await Cluster.with({ members }, async (cluster) => {
    const endpoints = cluster.members.map(({ clientUrl }) => clientUrl).join(",");
    const proxies = await Promise.all(
      hosts.slice(3).map(({ address, launcher }) =>
        ProxyProcess.create({
          endpoint: `${address}:2379`,
          launcher,
          args: ["--proxy-endpoints", endpoints, "--proxy-failure-wait=500"],
        }),
      ),
    );
    const late = proxies.at(-1)!;
    try {
      const early = proxies.slice(0, -1);
      for (const proxy of early) proxy.run();
      await Promise.all(early.map((proxy) => proxy.ready()));
      const watches = early.map(({ client }) => new SteadyWatch(client, 1));
      const before = await cluster.leader();
      late.run();
      await before.kill();
      await late.ready();
      assert.notEqual(await cluster.leader(), before);
      watches.push(new SteadyWatch(late.client, 1));
      let revision = 0;
      for (const { endpoint, client } of proxies) {
        const value = Buffer.from("written");
        const request = PutRequest.create({ key: Buffer.from(endpoint), value });
        revision = (await client.request(Put, request)).header!.revision;
      }
      for (const watch of watches) {
        await watch.reached(revision);
        assert.deepEqual(
          watch.revisions,
          Array.from(proxies, (_, at) => revision - proxies.length + 1 + at),
        );
        watch.stop();
      }
    } finally {
      for (const proxy of proxies) await proxy.dispose();
    }
  });
});

/** Seconds after which the firewall drops an idle connection, instead of the usual five minutes. */
const forgetsAfterSeconds = 2;

/** Accepts new and tracked connections, and silently drops everything else. */
const firewall = `table ip forgetful {
  chain input {
    type filter hook input priority 0
    tcp dport 2379 tcp flags & (syn | ack) != syn ct state != established drop
  }
}`;

test("an idle watch continues behind a firewall that silently drops idle connections", async (t) => {
  if (!requireNamespaces(t)) return;
  if (!existsSync("/usr/sbin/nft")) return skipOutsideCi(t, "nft is missing: nftables");
  const [memberHost, proxyHost] = makeHosts(t, 2);
  const onMember = (command: readonly string[], input = ""): void => {
    const [program, ...args] = [...memberHost!.launcher, ...command];
    const { status, stderr } = spawnSync(program!, args, { input, encoding: "utf8" });
    assert.equal(status, 0, stderr);
  };
  onMember(["/usr/sbin/nft", "-f", "-"], firewall);
  const rules = [`tcp_timeout_established=${forgetsAfterSeconds}`, "tcp_loose=0"];
  for (const rule of rules) onMember(["/usr/sbin/sysctl", "-qw", `net.netfilter.nf_conntrack_${rule}`]);
  await Cluster.with({ members: [memberOn(memberHost!)] }, async (cluster) => {
    const [member] = cluster.members;
    const proxy = await ProxyProcess.start({
      endpoint: `${proxyHost!.address}:2379`,
      launcher: proxyHost!.launcher,
      args: ["--proxy-endpoints", member!.clientUrl],
    });
    try {
      const watch = new SteadyWatch(proxy.client, 1);
      const put = async () => {
        const request = PutRequest.create({ key: Buffer.from("k") });
        return (await proxy.client.request(Put, request)).header!.revision;
      };
      await watch.reached(await put());
      assert.equal((await proxy.get("/version"))?.status, 200);
      const forgotten = connect(2379, memberHost!.address);
      const responses: unknown[] = [];
      forgotten.on("data", (bytes) => responses.push(bytes)).on("error", () => undefined);
      const send = () => forgotten.write("GET /version HTTP/1.1\r\nHost: m\r\n\r\n");
      send();
      await once(forgotten, "data");
      // There is no signal when a firewall drops a connection.
      await new Promise((resolve) => setTimeout(resolve, 2_000 * forgetsAfterSeconds));
      const before = responses.length;
      send();
      await watch.reached(await put());
      assert.equal((await proxy.get("/version"))?.status, 200);
      assert.equal(responses.length, before);
      forgotten.destroy();
      watch.stop();
    } finally {
      await proxy.dispose();
    }
  });
});
