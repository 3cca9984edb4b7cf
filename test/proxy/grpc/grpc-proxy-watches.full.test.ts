// Watches through `etcd grpc-proxy`: shared at the cluster, complete at each client.
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { etcdserverpb, services } from "../../../src/wire/protobuf/index.ts";
import { Cluster } from "../../support/cluster/cluster.ts";
import { eventually } from "../../support/cluster/eventually.ts";
import { EtcdClient } from "../../support/etcd-client.ts";
import { getText } from "../../support/get-text.ts";
import { type ServerKind, TestServer } from "../../support/server.ts";
import { startSubProgram } from "./support/sub-program.ts";
import { WatchingClient } from "./support/watching.ts";

const { Put, Compact } = services["etcdserverpb.KV"];
const { CompactionRequest, PutRequest } = etcdserverpb;
const key = Buffer.from("k");

function clientOf(t: TestContext, endpoint: string): EtcdClient {
  const client = new EtcdClient(endpoint);
  t.after(() => client.close());
  return client;
}

async function put(client: EtcdClient, name = "k", value = ""): Promise<number> {
  const request = PutRequest.create({ key: Buffer.from(name), value: Buffer.from(value) });
  return (await client.request(Put, request)).header!.revision;
}

async function metric(url: string, name: string): Promise<number> {
  const page = await getText(url);
  return Number(new RegExp(`^${name} (\\d+)`, "m").exec(page?.body ?? "")?.[1] ?? -1);
}

async function setUp(t: TestContext, kind: ServerKind) {
  const member = await TestServer.start(kind);
  t.after(() => member.stop());
  const { address } = await startSubProgram(t, "grpc-proxy", ["--endpoints", member.endpoint]);
  const watchers = () => metric(`http://${member.endpoint}/metrics`, "etcd_debugging_mvcc_watcher_total");
  const shared = () => metric(`http://${address}/proxy/metrics`, "etcd_grpc_proxy_watchers_coalescing_total");
  return { member, address, watchers, shared };
}

test("1,000 watchers of a key cost the cluster one, and each gets every event once", async (t) => {
  const { address, watchers, shared } = await setUp(t, "appliance");
  const client = clientOf(t, address);
  const first = await put(client);
  const streams = Array.from({ length: 100 }, () => new WatchingClient(client));
  for (const stream of streams) {
    for (let n = 0; n < 10; n += 1) stream.create({ key, startRevision: BigInt(n % 2) });
  }
  await Promise.all(streams.map((stream) => stream.created(10)));
  const expected = [first];
  for (let n = 0; n < 20; n += 1) expected.push(await put(client));
  await eventually("the cluster has one watcher", async () => (await watchers()) === 1);
  assert.equal(await shared(), 999);
  for (let n = 0; n < 20; n += 1) expected.push(await put(client));
  for (const stream of streams) {
    await stream.answer(() => {
      return Array.from({ length: 10 }, (_, id) => stream.revisions(BigInt(id)).at(-1)).every(
        (last) => last === expected.at(-1),
      );
    });
    for (let id = 0; id < 10; id += 1) {
      // Every other watch starts at revision 1, the others after the first write.
      const wanted = id % 2 === 1 ? expected : expected.slice(1);
      assert.deepEqual(stream.revisions(BigInt(id)), wanted);
    }
    stream.close();
  }
  await eventually("the cluster has no watcher", async () => (await watchers()) === 0);
});

test("a client that does not read delays nobody, and gets everything later", async (t) => {
  const { address } = await setUp(t, "appliance");
  const [writer, quick, slow] = [1, 2, 3].map(() => clientOf(t, address));
  const reading = new WatchingClient(quick!);
  reading.create({ key });
  await reading.created();
  const stream = slow!.stream(services["etcdserverpb.Watch"].Watch);
  const createRequest = etcdserverpb.WatchCreateRequest.create({ key });
  stream.write(etcdserverpb.WatchRequest.create({ createRequest }));
  await new Promise((resolve) => stream.once("data", resolve));
  stream.pause();
  const value = "x".repeat(500_000);
  const expected: number[] = [];
  for (let n = 0; n < 60; n += 1) expected.push(await put(writer!, "k", value));
  await reading.reached(expected.at(-1)!);
  assert.deepEqual(reading.revisions(), expected);
  const received: number[] = [];
  const all = new Promise<void>((resolve) => {
    stream.on("data", ({ events }: etcdserverpb.WatchResponse) => {
      received.push(...events.map(({ kv }) => kv!.modRevision));
      if (received.at(-1) === expected.at(-1)) resolve();
    });
  });
  stream.resume();
  await all;
  assert.deepEqual(received, expected);
  stream.on("error", () => {});
  stream.cancel();
});

test("progress is reported on request, and a compacted start is rejected", async (t) => {
  const { address } = await setUp(t, "appliance");
  const client = clientOf(t, address);
  for (let n = 0; n < 5; n += 1) await put(client);
  const revision = await put(client, "other");
  await client.request(Compact, CompactionRequest.create({ revision: BigInt(revision) }));
  const stream = new WatchingClient(client);
  stream.create({ key });
  await stream.created();
  stream.requestProgress();
  const progress = await stream.answer(({ watchId }) => watchId === -1n);
  assert.equal(progress.header?.revision, revision);
  stream.create({ key, startRevision: 2n });
  const refused = await stream.answer(({ canceled }) => canceled);
  assert.equal(refused.compactRevision, revision);
  stream.close();
});

test("watches continue, each event once, while members are killed, hang and are replaced", async (t) => {
  const members = [{ kind: "appliance" }, { kind: "appliance" }, { kind: "appliance" }] as const;
  await Cluster.with({ members }, async (cluster) => {
    const endpoints = cluster.members.map(({ endpoint }) => endpoint).join(",");
    const { address } = await startSubProgram(t, "grpc-proxy", [
      "--endpoints",
      endpoints,
      "--endpoints-auto-sync-interval",
      "200ms",
      "--dial-keepalive-time",
      "10s",
      "--dial-keepalive-timeout",
      "500ms",
    ]);
    const client = clientOf(t, address);
    const streams = Array.from({ length: 20 }, () => new WatchingClient(client));
    for (const stream of streams) stream.create({ key });
    await Promise.all(streams.map((stream) => stream.created()));
    let isOver = false;
    const written = (async () => {
      const request = PutRequest.create({ key });
      while (!isOver) await client.call(Put, request, { withinMs: 1_000 });
    })();
    for (const lose of ["kill", "suspend", "replace", "replace", "replace"] as const) {
      const lost = await cluster.leader();
      if (lose === "replace") await cluster.replace(cluster.members[0]!, "appliance");
      else {
        await lost[lose]();
        const seen = streams[0]!.revisions().length;
        await eventually("events arrive again", async () => {
          return streams[0]!.revisions().length > seen + 20;
        });
        if (lose === "kill") lost.start();
        else lost.resume();
        await cluster.ready();
      }
    }
    isOver = true;
    await written;
    const last = await put(client);
    // Every write since the watches began has an event: revisions without a gap.
    for (const stream of streams) {
      await stream.reached(last);
      const revisions = stream.revisions();
      const expected = Array.from({ length: last - revisions[0]! + 1 }, (_, n) => revisions[0]! + n);
      assert.deepEqual(revisions, expected);
      stream.close();
    }
    t.diagnostic(`${streams[0]!.revisions().length} events`);
  });
});
