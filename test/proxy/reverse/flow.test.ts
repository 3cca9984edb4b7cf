// Goal: slow clients of a proxy disturb nobody, and cancellations propagate to the member too.
import assert from "node:assert/strict";
import { test } from "node:test";
import { etcdserverpb, services } from "../../../src/wire/protobuf/index.ts";
import { eventually } from "../../support/cluster/eventually.ts";
import { getText } from "../../support/get-text.ts";
import { startProxiedServer } from "./support/proxied-server.ts";
import { readBesideSlowClients } from "./support/slow-clients.ts";
import { SteadyWatch } from "./support/steady-watch.ts";

const { RangeRequest } = etcdserverpb;
const { Range } = services["etcdserverpb.KV"];

test("others are served while clients do not read", async (t) => {
  await readBesideSlowClients(t);
});

test("cancellations propagate to the member", async (t) => {
  const { server, proxy } = await startProxiedServer(t, "appliance");
  const watchers = async () => {
    const page = await getText(`http://${server.endpoint}/metrics`);
    return Number(/^etcd_debugging_mvcc_watcher_total (\d+)$/m.exec(page?.body ?? "")?.[1]);
  };
  const watches = ["a", "a", "b", "c"].map((key) => new SteadyWatch(proxy.client, 0, Buffer.from(key)));
  await eventually("the member has them", async () => (await watchers()) === 4);
  for (const watch of watches) watch.stop();
  await eventually("the member has none", async () => (await watchers()) === 0);
});

test("without a member, requests fail in time, with the reason", async (t) => {
  const { server, proxy } = await startProxiedServer(t, "appliance");
  await server.kill();
  const range = RangeRequest.create({ key: Buffer.from("k") });
  const late = await proxy.client.call(Range, range, { withinMs: 500 });
  assert.equal(late.kind === "failed" && [4, 14].includes(late.error.code), true);
  const refused = await proxy.client.call(Range, range, { withinMs: 20_000 });
  assert.equal(refused.kind, "failed");
  assert.match(
    refused.kind === "failed" ? refused.error.details : "",
    new RegExp(`no member can be reached .*${server.endpoint}: .*ECONNREFUSED`),
  );
  assert.equal((await proxy.get("/health"))?.body, '{"health":"false","reason":"NO MEMBER CAN BE REACHED"}\n');
  assert.equal((await proxy.get("/version"))?.status, 503);
});
