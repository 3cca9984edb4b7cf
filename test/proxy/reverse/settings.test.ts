// Goal: settings about browsers and HTTP proxies apply to a proxy, too.
import assert from "node:assert/strict";
import { once } from "node:events";
import { request as openRequest } from "node:http";
import { test } from "node:test";
import { TestCa } from "../../../src/platform/tls/testing/test-ca.ts";
import { etcdserverpb, services } from "../../../src/wire/protobuf/index.ts";
import { loopbackHost } from "../../support/addresses.ts";
import { Cluster } from "../../support/cluster/cluster.ts";
import type { ClusterMember } from "../../support/cluster/member.ts";
import { requireNamespaces } from "../../support/cluster/network/ip.ts";
import { makeHosts } from "../../support/hosts.ts";
import { startHttpProxy } from "../../support/http-proxy.ts";
import { startProxiedServer } from "./support/proxied-server.ts";
import { ProxyProcess } from "./support/proxy-process.ts";

const { PutRequest } = etcdserverpb;
const { Put } = services["etcdserverpb.KV"];

test("--cors and --host-whitelist apply to the proxy's own URL", async (t) => {
  const origin = "https://console.test";
  const { proxy } = await startProxiedServer(t, "appliance", {
    proxyArgs: ["--cors", origin, "--host-whitelist", `etcd.test,${loopbackHost}`],
  });
  const send = async (method: string, host: string, from: string) => {
    const [address, port] = proxy.endpoint.split(":");
    const headers = { host, origin: from };
    const request = openRequest({ host: address, port, method, path: "/version", headers });
    request.end();
    const [response] = await once(request, "response");
    response.resume();
    return [response.statusCode, response.headers["access-control-allow-origin"]];
  };
  assert.deepEqual(await send("GET", "etcd.test:2379", origin), [200, origin]);
  assert.deepEqual(await send("OPTIONS", "etcd.test", origin), [200, origin]);
  assert.deepEqual(await send("GET", "etcd.test", "https://other.test"), [403, undefined]);
  assert.deepEqual(await send("GET", "rebound.test", origin), [421, origin]);
  assert.doesNotMatch(proxy.log, /have no effect on a proxy/);
});

test("members are reached through the HTTP proxy of http_proxy and https_proxy, except for no_proxy", async (t) => {
  // Upstream etcd never uses one for this machine's own addresses.
  if (!requireNamespaces(t)) return;
  const [host] = makeHosts(t, 1);
  const { address, launcher } = host!;
  const place = { client: `${address}:2379`, peer: `${address}:2380`, launcher };
  const web = await startHttpProxy(t);
  const ca = await TestCa.create(t);
  // Members accept a peer only from an address in its certificate: here, that of the HTTP proxy.
  const hosts = [address, address.replace(/\d+$/, "1"), loopbackHost, "localhost"];
  const tls = { caFile: ca.caFile, ...(await ca.issue("all", { hosts })) };
  /** The requests to the HTTP proxy while a proxy starts and serves. */
  const askedWith = async (member: ClusterMember, ...variables: readonly string[]) => {
    web.requests.clear();
    const { caFile, cert, key } = tls;
    const files = ["--peer-trusted-ca-file", caFile, "--peer-cert-file", cert];
    const proxy = await ProxyProcess.start({
      ...(member.tls !== undefined && { tls }),
      launcher: ["/usr/bin/env", ...variables],
      args: ["--initial-cluster", member.initialEntry, ...files, "--peer-key-file", key],
    });
    try {
      await proxy.client.request(Put, PutRequest.create({ key: Buffer.from("k") }));
      assert.equal((await proxy.get("/version"))?.status, 200);
    } finally {
      await proxy.dispose();
    }
    return [...web.requests].sort();
  };
  const both = [`http_proxy=${web.url}`, `https_proxy=${web.url}`];
  await Cluster.with({ members: [{ kind: "appliance", place }] }, async ({ members: [member] }) => {
    assert.deepEqual(await askedWith(member!, ...both), [
      `CONNECT ${place.client}`,
      `GET http://${place.client}/version`,
      `GET http://${place.peer}/members`,
    ]);
    assert.deepEqual(await askedWith(member!, ...both, `no_proxy=${address}/24`), []);
  });
  await Cluster.with({ members: [{ kind: "appliance", place, tls }] }, async ({ members: [member] }) => {
    const expected = [`CONNECT ${place.client}`, `CONNECT ${place.peer}`];
    assert.deepEqual(await askedWith(member!, ...both), expected);
  });
});
