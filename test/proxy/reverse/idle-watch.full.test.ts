// Goal: a watch of a key that nobody writes continues after a compaction and the loss of its member. A client alone
// cannot do that: it knows no later revision than the one at which it began. Method: the metrics of an upstream member
// show when the proxy has requested the watch's progress.
import { test } from "node:test";
import { etcdserverpb, services } from "../../../src/wire/protobuf/index.ts";
import { Cluster } from "../../support/cluster/cluster.ts";
import { eventually } from "../../support/cluster/eventually.ts";
import { requireUpstream } from "../../support/upstream.ts";
import { ProxyProcess } from "./support/proxy-process.ts";
import { SteadyWatch } from "./support/steady-watch.ts";

const { CompactionRequest, PutRequest } = etcdserverpb;
const { Compact, Put } = services["etcdserverpb.KV"];
const watched = Buffer.from("watched");
/** The proxy requests progress every 30 s, and the second response confirms the first. */
const questions = 3;
const pollOptions = { withinMs: 150_000, everyMs: 500 };

test("an idle watch survives a compaction and the restart of its member", async (t) => {
  if (requireUpstream(t, "etcd") === undefined) return;
  await Cluster.with({ members: [{ kind: "upstream" }] }, async (cluster) => {
    const [member] = cluster.members;
    const proxy = await ProxyProcess.start({
      args: ["--proxy-endpoints", member!.clientUrl, "--proxy-failure-wait=100"],
    });
    cluster.beforeEnd(() => void proxy.dispose());
    const watch = new SteadyWatch(proxy.client, 0, watched);
    const put = (key: Buffer) => proxy.client.request(Put, PutRequest.create({ key, value: key }));
    let revision = 0;
    for (let n = 0; n < 10; n++) revision = (await put(Buffer.from("other"))).header!.revision;
    const received = async () => {
      const page = (await member!.get("/metrics"))?.body ?? "";
      const counter = /^grpc_server_msg_received_total\{.*grpc_service="etcdserverpb.Watch".* (\d+)$/m;
      return Number(counter.exec(page)?.[1] ?? 0);
    };
    const before = await received();
    await eventually("the proxy asks", async () => (await received()) >= before + questions, pollOptions);
    await proxy.client.request(Compact, CompactionRequest.create({ revision: BigInt(revision) }));
    await member!.kill();
    member!.start();
    await cluster.ready();
    await proxy.ready();
    const { header } = await put(watched);
    await watch.reached(header!.revision);
    watch.stop();
    await proxy.dispose();
  });
});
