import assert from "node:assert/strict";
import { test } from "node:test";
import { ProxyProcess } from "../../proxy/reverse/support/proxy-process.ts";
import { freeAddress, loopbackHost } from "../../support/addresses.ts";
import { ClusterMember } from "../../support/cluster/member.ts";
import { requireNamespaces } from "../../support/cluster/network/ip.ts";
import { runCommand } from "../../support/command.ts";
import { withDnsZone } from "../../support/dns-server.ts";
import { ownCommand } from "../../support/own-command.ts";

test("a member, a proxy and etcdctl find SRV records below a search domain, as in a pod", async (t) => {
  if (!requireNamespaces(t)) return;
  const [client, peer] = [await freeAddress(), await freeAddress()];
  const target = "m1.etcd.svc.cluster.test";
  const records = (address: string) => [{ priority: 0, weight: 0, port: Number(address.split(":")[1]), target }];
  const launcher = await withDnsZone(t, {
    resolvConf: "search ns.svc.cluster.test cluster.test\noptions ndots:5\n",
    a: { [target]: loopbackHost },
    srv: {
      "_etcd-server._tcp.etcd.svc.cluster.test": records(peer),
      "_etcd-client._tcp.etcd.svc.cluster.test": records(client),
    },
  });
  const discovery = "--discovery-srv=etcd.svc";
  const member = await ClusterMember.create({ kind: "appliance", name: "m1", place: { client, peer, launcher } });
  t.after(() => member.dispose());
  member.start([discovery, `--initial-advertise-peer-urls=http://${peer.replace(loopbackHost, target)}`]);
  await member.ready();
  const proxy = await ProxyProcess.start({ launcher, args: [discovery] });
  t.after(() => proxy.dispose());
  assert.equal((await proxy.get("/version"))?.status, 200);
  const [program, ...args] = [...launcher, ...ownCommand("etcdctl"), discovery, "put", "k", "v"];
  const { stdout, stderr } = await runCommand(program!, args);
  assert.equal(stdout, "OK\n", stderr);
});
