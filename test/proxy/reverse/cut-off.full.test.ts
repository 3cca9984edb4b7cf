// Goal: a member that is cut off from the others, or whose connection a firewall has dropped, costs clients of a
// proxy a moment, not their streams. Method: network namespaces for the first, a relay that goes silent for the second.
import assert from "node:assert/strict";
import { test } from "node:test";
import { CuttingProxy } from "../../../src/client/core/testing/cutting-proxy.ts";
import { etcdserverpb, services } from "../../../src/wire/protobuf/index.ts";
import { freeAddress } from "../../support/addresses.ts";
import { Cluster } from "../../support/cluster/cluster.ts";
import { eventually } from "../../support/cluster/eventually.ts";
import { Load } from "../../support/cluster/load.ts";
import type { ClusterMember } from "../../support/cluster/member.ts";
import { requireNamespaces } from "../../support/cluster/network/ip.ts";
import { Network } from "../../support/cluster/network/network.ts";
import { agreedLeader, revisionOf } from "../../support/cluster/observe.ts";
import { EtcdClient } from "../../support/etcd-client.ts";
import { TestServer } from "../../support/server.ts";
import { ProxyProcess } from "./support/proxy-process.ts";
import { SteadyWatch } from "./support/steady-watch.ts";

const { PutRequest, RangeRequest } = etcdserverpb;
const { Put, Range } = services["etcdserverpb.KV"];

const endpointsOf = (members: readonly ClusterMember[]): string => members.map(({ clientUrl }) => clientUrl).join(",");

test("streams leave a member that is cut off from the others", async (t) => {
  if (!requireNamespaces(t)) return;
  const network = await Network.create(3);
  try {
    const members = [1, 2, 3].map((n) => ({ kind: "appliance", place: network.place(n) }) as const);
    await Cluster.with({ members }, async (cluster) => {
      const proxy = await ProxyProcess.start({
        args: ["--proxy-endpoints", endpointsOf(cluster.members), "--proxy-failure-wait=500"],
      });
      cluster.beforeEnd(() => void proxy.dispose());
      const clients = cluster.members.map(() => new EtcdClient(proxy.endpoint));
      cluster.beforeEnd(() => {
        for (const client of clients) client.close();
      });
      const watches = clients.map((client) => new SteadyWatch(client, 1));
      const load = await Load.start(cluster, { targets: () => [proxy], responseWithinMs: 10_000 });
      await load.goesOn();
      for (const [place, member] of cluster.members.entries()) {
        await network.isolate(place + 1);
        const others = cluster.members.filter((other) => other !== member);
        const leader = await eventually("the others lead", () => agreedLeader(others));
        await load.goesOn();
        const revision = await revisionOf(leader);
        for (const watch of watches) await watch.reached(revision);
        await network.heal();
        await cluster.leader();
      }
      const { writes, unknown, lastRevision } = await load.finish();
      t.diagnostic(`${writes} writes, ${unknown} unknown`);
      for (const watch of watches) {
        await watch.reached(lastRevision);
        watch.stop();
        const [first = 0] = watch.revisions;
        const expected = Array.from({ length: lastRevision - first + 1 }, (_, n) => first + n);
        assert.deepEqual(watch.revisions, expected);
      }
      await proxy.dispose();
    });
  } finally {
    network.dispose();
  }
});

test("a connection that a firewall has dropped is replaced", async (t) => {
  const listen = { client: await freeAddress(), peer: await freeAddress() };
  const relay = await CuttingProxy.start(t, listen.client);
  const advertised = { client: relay.endpoint, peer: listen.peer };
  const server = await TestServer.start("appliance", [], { listen, advertised });
  t.after(() => server.stop());
  const proxy = await ProxyProcess.start({
    args: ["--proxy-endpoints", `http://${relay.endpoint}`, "--proxy-failure-wait=100"],
  });
  t.after(() => proxy.dispose());
  const key = Buffer.from("k");
  const put = (value: string) => proxy.client.request(Put, PutRequest.create({ key, value: Buffer.from(value) }));
  await put("before");
  const watch = new SteadyWatch(proxy.client, 1);
  await watch.reached(2);
  const connections = relay.accepted;
  relay.stall();
  const { kvs } = await proxy.client.request(Range, RangeRequest.create({ key }));
  assert.equal(kvs[0]?.value.toString(), "before");
  assert.ok(relay.accepted > connections);
  const { header } = await put("after");
  await watch.reached(header!.revision);
  watch.stop();
});
