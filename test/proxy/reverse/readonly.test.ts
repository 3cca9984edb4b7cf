// Goal: --proxy=readonly rejects writes, as upstream etcd 3.4's own proxy does over HTTP, and serves the rest.
import assert from "node:assert/strict";
import { mkdtemp, rm } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { etcdserverpb, services } from "../../../src/wire/protobuf/index.ts";
import { requestJson } from "../../server/json-gateway/json-client.ts";
import { freeAddress } from "../../support/addresses.ts";
import { eventually } from "../../support/cluster/eventually.ts";
import { EtcdProcess, fastDataParent } from "../../support/etcd-process.ts";
import { getText } from "../../support/get-text.ts";
import { requireUpstream, upstreamEtcd } from "../../support/upstream.ts";
import { startProxiedServer } from "./support/proxied-server.ts";
import { SteadyWatch } from "./support/steady-watch.ts";

const { Compare, LeaseGrantRequest, PutRequest, RangeRequest, RequestOp, TxnRequest } = etcdserverpb;
const { Put, Range, Txn } = services["etcdserverpb.KV"];
const { LeaseGrant } = services["etcdserverpb.Lease"];
const key = Buffer.from("k");
const rejection = {
  kind: "failed",
  error: { code: 12, details: "etcdproxy: this proxy is read-only (--proxy=readonly)" },
} as const;

test("a read-only proxy reads, watches and rejects writes", async (t) => {
  const { server, proxy } = await startProxiedServer(t, "appliance", { proxyArgs: ["--proxy=readonly"] });
  const { client } = proxy;
  const put = PutRequest.create({ key, value: Buffer.from("v") });
  assert.deepEqual(await client.call(Put, put), rejection);
  assert.deepEqual(await client.call(LeaseGrant, LeaseGrantRequest.create({ ttl: 9n })), rejection);
  const requestRange = RangeRequest.create({ key });
  const read = RequestOp.create({ requestRange });
  const write = RequestOp.create({ requestPut: put });
  const nested = (op: etcdserverpb.RequestOp) => RequestOp.create({ requestTxn: TxnRequest.create({ failure: [op] }) });
  const compare = [Compare.create({ key })];
  for (const op of [write, nested(write)]) {
    const request = TxnRequest.create({ compare, success: [read, op] });
    assert.deepEqual(await client.call(Txn, request), rejection);
  }
  const harmless = TxnRequest.create({ compare, success: [read, nested(read)] });
  assert.equal((await client.call(Txn, harmless)).kind, "answered");
  const watch = new SteadyWatch(client, 1);
  const body = JSON.stringify({ key: key.toString("base64"), value: "dg==" });
  const send = (endpoint: string, path: string) => requestJson(endpoint, { path, body });
  assert.equal((await send(proxy.endpoint, "/v3/kv/put")).status, 501);
  assert.equal((await send(server.endpoint, "/v3/kv/put")).status, 200);
  await watch.reached(2);
  watch.stop();
  const range = await client.request(Range, requestRange);
  assert.equal(range.kvs[0]?.value.toString(), "v");
  const found = await requestJson(proxy.endpoint, {
    path: "/v3/kv/range",
    body: JSON.stringify({ key: key.toString("base64") }),
  });
  assert.match(found.body, /"value":"dg=="/);
});

test("plain HTTP gets the responses of upstream etcd's own proxy", async (t) => {
  if (requireUpstream(t, "etcd") === undefined) return;
  const peer = await freeAddress();
  const place = { client: await freeAddress(), peer };
  const { proxy } = await startProxiedServer(t, "upstream", {
    place,
    args: ["--enable-v2"],
    proxyArgs: ["--proxy=readonly"],
  });
  const upstream = await freeAddress();
  const dataDir = await mkdtemp(join(fastDataParent, "etcd-proxy-"));
  const process = new EtcdProcess([
    upstreamEtcd,
    "--proxy=readonly",
    "--data-dir",
    dataDir,
    "--listen-client-urls",
    `http://${upstream}`,
    "--initial-cluster",
    `default=http://${peer}`,
  ]);
  t.after(async () => {
    await process.kill();
    await rm(dataDir, { recursive: true, force: true });
  });
  const configured = "/v2/config/local/proxy";
  await eventually("upstream's proxy knows the member", async () =>
    (await getText(`http://${upstream}${configured}`))?.body.includes(place.client),
  );
  const answers = (endpoint: string) =>
    Promise.all(
      [
        ["GET", configured],
        ["GET", "/v2/keys/nothing"],
        ["GET", "/v2/members"],
        ["GET", "/version"],
        ["PUT", "/v2/keys/a?value=b"],
        ["POST", "/v2/keys/a?value=b"],
        ["DELETE", "/v2/keys/a"],
        ["PUT", configured],
      ].map(async ([method, path]) => {
        const response = await fetch(`http://${endpoint}${path}`, { method: method! });
        const body = (await response.text()).trim();
        return [method, path, response.status, response.headers.get("content-type"), body];
      }),
    );
  assert.deepEqual(await answers(proxy.endpoint), await answers(upstream));
});
