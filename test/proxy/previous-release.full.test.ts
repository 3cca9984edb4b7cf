// Hosts and members are upgraded in any order.
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { buildRelease, previousReleaseCommit } from "../../scripts/upstream/build-release.ts";
import { etcdserverpb, services } from "../../src/wire/protobuf/index.ts";
import { Cluster } from "../support/cluster/cluster.ts";
import { eventually } from "../support/cluster/eventually.ts";
import { proxyKinds, type RunningProxy, startProxy } from "../support/cluster/proxy.ts";
import { keepAlive, put } from "../support/cluster/requests.ts";
import { EtcdClient } from "../support/etcd-client.ts";
import { SteadyLease, SteadyWatch } from "./reverse/support/steady-watch.ts";

const { Put, Range } = services["etcdserverpb.KV"];
const program = await buildRelease(previousReleaseCommit);
const key = Buffer.from("key");

/** Two identical watches and a lease, whose streams must never end. */
async function connect(t: TestContext, { kind, endpoint, process }: RunningProxy) {
  const client = new EtcdClient(endpoint);
  const watches = [new SteadyWatch(client, 1, key), new SteadyWatch(client, 1, key)];
  const { lease, id } = await SteadyLease.grant(client);
  t.after(() => {
    if (!t.passed) t.diagnostic(`== ${kind}\n${process.log.tail}`);
    for (const stream of [...watches, lease]) stream.stop();
    client.close();
  });
  const check = async (revisions: readonly number[]) => {
    await lease.renew(id);
    const { kvs } = await client.request(Range, etcdserverpb.RangeRequest.create({ key }));
    assert.equal(kvs[0]!.modRevision, revisions.at(-1));
    await eventually(`the ${kind} forwards a write`, () =>
      client.request(Put, etcdserverpb.PutRequest.create({ key: Buffer.from("other") })),
    );
    for (const watch of watches) {
      await watch.reached(revisions.at(-1)!);
      assert.deepEqual(watch.revisions, revisions);
    }
  };
  return { id, check };
}

test("old and new proxies keep watches and leases while members of the previous release crash, are upgraded and are downgraded", async (t) => {
  const cluster = await Cluster.start({ members: Array(3).fill({ kind: "appliance", program }) });
  t.after(() => cluster.dispose());
  const memberUrls = cluster.members.map(({ clientUrl }) => clientUrl);
  const clients: Awaited<ReturnType<typeof connect>>[] = [];
  const addProxies = async (build: { command?: string[] }) => {
    for (const kind of proxyKinds) clients.push(await connect(t, await startProxy(t, { kind, memberUrls, ...build })));
  };
  const revisions: number[] = [];
  const check = async () => {
    revisions.push(await put(await cluster.leader(), [`${key}`, ""]));
    await Promise.all(clients.map((client) => client.check(revisions)));
    for (const member of cluster.running) assert.equal(await keepAlive(member, clients[0]!.id), 60);
  };
  /** Every member fails once, so every proxy fails over. Each build leads followers of the other. */
  const replaceMembers = async (build: string | undefined) => {
    for (const member of cluster.members) {
      await member.kill();
      await check();
      member.install(build);
      member.start();
      await cluster.ready();
      await cluster.moveLeader(member);
      await check();
    }
  };
  await addProxies({});
  await check();
  await replaceMembers(program);
  await replaceMembers(undefined);
  await addProxies({ command: [program] });
  await check();
  await replaceMembers(undefined);
  await replaceMembers(program);
});
