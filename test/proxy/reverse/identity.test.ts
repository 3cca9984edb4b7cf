// Goal: a proxy belongs to one cluster, and never to itself.
import assert from "node:assert/strict";
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { etcdserverpb, services } from "../../../src/wire/protobuf/index.ts";
import { freeAddress } from "../../support/addresses.ts";
import { eventually } from "../../support/cluster/eventually.ts";
import { TestServer } from "../../support/server.ts";
import { startProxiedServer } from "./support/proxied-server.ts";
import { ProxyProcess } from "./support/proxy-process.ts";

const { RangeRequest } = etcdserverpb;
const { Range } = services["etcdserverpb.KV"];
const range = RangeRequest.create({ key: Buffer.from("k") });

async function logs(proxy: ProxyProcess, pattern: RegExp): Promise<void> {
  await eventually(`the proxy logs ${pattern}`, async () => pattern.test(proxy.log));
}

test("a proxy detects a loop to itself, directly or through another proxy", async (t) => {
  const [one, other] = [await freeAddress(), await freeAddress()];
  const itself = await ProxyProcess.create({ endpoint: one, args: ["--proxy-endpoints", `http://${one}`] });
  t.after(() => itself.dispose());
  itself.run();
  await logs(itself, /leads back to this proxy/);
  const outcome = await itself.client.call(Range, range);
  assert.equal(outcome.kind === "failed" && outcome.error.code, 14);
  assert.equal((await itself.get("/health"))?.status, 503);
  assert.equal((await itself.get("/version"))?.status, 503);
  assert.notEqual(await itself.stop(), undefined);

  const circle = await Promise.all(
    [one, other].map((endpoint) => {
      const next = endpoint === one ? other : one;
      return ProxyProcess.create({ endpoint, args: ["--proxy-endpoints", `http://${next}`] });
    }),
  );
  for (const proxy of circle) {
    t.after(() => proxy.dispose());
    proxy.run();
  }
  for (const proxy of circle)
    assert.notEqual((await eventually("it answers", () => proxy.get("/health")))?.status, 200);
});

test("a proxy stays with its cluster, whatever its settings say later", async (t) => {
  const { proxy, server } = await startProxiedServer(t, "appliance");
  const place = { client: await freeAddress(), peer: await freeAddress() };
  const stranger = await TestServer.start("appliance", [], { listen: place, advertised: place });
  t.after(() => stranger.stop());
  const file = join(proxy.dataDir, "proxy/cluster");
  const saved = await eventually("the members are saved", () => readFile(file, "utf8"));
  assert.deepEqual(JSON.parse(saved).ClientURLs, [`http://${server.endpoint}`]);
  await proxy.stop();
  // The members are gone, and a host of another cluster has one of their addresses.
  await writeFile(
    file,
    JSON.stringify({ ...JSON.parse(saved), PeerURLs: [], ClientURLs: [`http://${stranger.endpoint}`] }),
  );
  proxy.run(["--proxy-endpoints", `http://${stranger.endpoint}`]);
  await logs(proxy, /a member of another cluster is not used/);
  assert.equal((await proxy.get("/health"))?.status, 503);
  await proxy.stop();
  proxy.run();
  // What the settings name is a member of its own.
  await proxy.ready();
  const { header } = await proxy.client.request(Range, range);
  assert.equal(header!.clusterId.toString(16), JSON.parse(saved).ClusterID);
});

test("a data directory with a member starts the member, as with upstream etcd", async (t) => {
  const { server, proxy } = await startProxiedServer(t, "appliance");
  await server.kill();
  const member = await ProxyProcess.create({
    args: [
      "--advertise-client-urls",
      proxy.url,
      "--listen-peer-urls",
      `http://${await freeAddress()}`,
      "--proxy-endpoints",
      proxy.url,
    ],
  });
  t.after(() => member.dispose());
  member.run(["--data-dir", server.dataDir]);
  await logs(member, /--proxy has no effect: the data directory holds a member/);
  await eventually("it serves", async () => (await member.get("/health"))?.status === 200);
});
