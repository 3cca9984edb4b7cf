// The Lock RPC in clusters with upstream members, which delete the key of every cancelled call.
import assert from "node:assert/strict";
import { test } from "node:test";
import { etcdserverpb, services, v3lockpb } from "../../src/wire/protobuf/index.ts";
import { Cluster } from "../support/cluster/cluster.ts";
import { eventually } from "../support/cluster/eventually.ts";
import { startProxy } from "../support/cluster/proxy.ts";
import { grant } from "../support/cluster/requests.ts";
import { EtcdClient } from "../support/etcd-client.ts";
import { requireUpstream } from "../support/upstream.ts";

const { Put, Range } = services["etcdserverpb.KV"];
const { Lock, Unlock } = services["v3lockpb.Lock"];
const name = Buffer.from("job");
const queue = etcdserverpb.RangeRequest.create({ key: Buffer.from("job/"), rangeEnd: Buffer.from("job0") });
const lock = (client: EtcdClient, lease: bigint) =>
  client.request(Lock, v3lockpb.LockRequest.create({ name, lease }), { withinMs: 120_000 });

test("proxies leave a Lock waiting at a paused upstream member, over gRPC and JSON", async (t) => {
  if (requireUpstream(t, "etcd") === undefined) return;
  const cluster = await Cluster.start({ members: [{ kind: "upstream" }] });
  t.after(() => cluster.dispose());
  const member = cluster.members[0]!;
  const memberUrls = [member.clientUrl];
  const reverse = await startProxy(t, { kind: "reverse proxy", memberUrls });
  const grpc = await startProxy(t, { kind: "gRPC proxy", memberUrls });
  const direct = new EtcdClient(new URL(member.clientUrl).host);
  const clients = [reverse, grpc].map(({ endpoint }) => new EtcdClient(endpoint));
  for (const client of [direct, ...clients]) t.after(() => client.close());
  const unlock = ({ key }: { key: Buffer }) => direct.request(Unlock, v3lockpb.UnlockRequest.create({ key }));
  const lockByJson = async (lease: bigint) => {
    const body = JSON.stringify({ name: name.toString("base64"), lease: `${lease}` });
    const response = await fetch(`${reverse.url}/v3/lock/lock`, { method: "POST", body });
    assert.equal(response.status, 200);
    return { key: Buffer.from(JSON.parse(await response.text()).key, "base64") };
  };
  const held = await lock(direct, await grant(member, 600));
  const routes = [lockByJson, ...clients.map((client) => (lease: bigint) => lock(client, lease))];
  const turns = Promise.allSettled(routes.map(async (take) => unlock(await take(await grant(member, 600)))));
  await eventually("all wait", async () => (await direct.request(Range, queue)).count === 4);

  member.suspend();
  try {
    // The writes fail when the proxies give the member up.
    const put = etcdserverpb.PutRequest.create({ key: name });
    await Promise.all(clients.map((client) => assert.rejects(client.request(Put, put), /etcdproxy/)));
  } finally {
    member.resume();
  }
  await unlock(held);
  assert.deepEqual(
    (await turns).filter(({ status }) => status === "rejected"),
    [],
  );
});

test("an upstream member applies a repeated Lock as the appliance does", async (t) => {
  if (requireUpstream(t, "etcd") === undefined) return;
  const cluster = await Cluster.start({ members: [{ kind: "appliance" }, { kind: "upstream" }] });
  t.after(() => cluster.dispose());
  const clients = cluster.members.map(({ clientUrl }) => new EtcdClient(new URL(clientUrl).host));
  for (const client of clients) t.after(() => client.close());
  const lease = await grant(cluster.members[0]!, 600);
  for (let round = 0; round < 3; round++) await lock(clients[0]!, lease);
  const [own, upstream] = await Promise.all(clients.map(async (client) => (await client.request(Range, queue)).kvs));
  assert.deepEqual(own, upstream);
  assert.deepEqual([Number(own![0]!.version), own![0]!.lease], [2, lease]);
});
