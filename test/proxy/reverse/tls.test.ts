// Goal: TLS on both sides of a proxy. Clients present their certificates to the proxy, the proxy presents its own to
// members, and tokens are forwarded.
import assert from "node:assert/strict";
import { test } from "node:test";
import { TestCa } from "../../../src/platform/tls/testing/test-ca.ts";
import { etcdserverpb, services } from "../../../src/wire/protobuf/index.ts";
import { toVerdict } from "../../server/auth/support/users.ts";
import { loopbackHost } from "../../support/addresses.ts";
import { Cluster } from "../../support/cluster/cluster.ts";
import { EtcdClient } from "../../support/etcd-client.ts";
import { ProxyProcess } from "./support/proxy-process.ts";

const { AuthenticateRequest, AuthEnableRequest, AuthUserAddRequest, AuthUserGrantRoleRequest } = etcdserverpb;
const { PutRequest, RangeRequest } = etcdserverpb;
const { Put, Range } = services["etcdserverpb.KV"];
const Auth = services["etcdserverpb.Auth"];
const key = Buffer.from("k");
const hosts = [loopbackHost, "127.0.0.1", "localhost"];

test("a proxy uses certificates on both sides, and tokens are forwarded", async (t) => {
  const ca = await TestCa.create(t);
  const tls = { caFile: ca.caFile, ...(await ca.issue("member", { hosts })) };
  const members = [{ kind: "appliance", tls }] as const;
  await Cluster.with({ members }, async (cluster) => {
    // Members would authenticate a client with this certificate as root.
    const own = await ca.issue("root", { hosts });
    const proxy = await ProxyProcess.start({
      tls,
      args: [
        "--proxy-endpoints",
        cluster.members[0]!.clientUrl,
        "--client-cert-file",
        own.cert,
        "--client-key-file",
        own.key,
      ],
    });
    cluster.beforeEnd(() => void proxy.dispose());
    const { client } = proxy;
    await client.request(Put, PutRequest.create({ key, value: Buffer.from("v") }));
    assert.match((await proxy.get("/version"))?.body ?? "", /etcdserver/);

    const stranger = new EtcdClient(proxy.endpoint);
    const range = RangeRequest.create({ key });
    assert.equal((await stranger.call(Range, range, { withinMs: 2_000 })).kind, "failed");
    stranger.close();

    const root = { name: "root", password: "secret" };
    await client.request(Auth.UserAdd, AuthUserAddRequest.create(root));
    const grant = AuthUserGrantRoleRequest.create({ user: "root", role: "root" });
    await client.request(Auth.UserGrantRole, grant);
    await client.request(Auth.AuthEnable, AuthEnableRequest.create());
    const { token } = await client.request(Auth.Authenticate, AuthenticateRequest.create(root));
    const asked = (metadata: Record<string, string>) => client.call(Range, range, { metadata });
    assert.equal(toVerdict(await asked({ token })), "allowed");
    assert.equal(toVerdict(await asked({})), "3 etcdserver: user name is empty");
    const { details } = await cluster.members[0]!.client.call(Range, range, { metadata: { token: "wrong" } }).then(
      (outcome) => (outcome.kind === "failed" ? outcome.error : { details: "allowed" }),
    );
    assert.equal(toVerdict(await asked({ token: "wrong" })), `16 ${details}`);
    await proxy.dispose();
  });
});

for (const kind of ["appliance", "upstream"] as const) {
  test(`over HTTP, clients do not inherit the CN of a proxy's certificate at an ${kind} member`, async (t) => {
    const ca = await TestCa.create(t);
    const tls = { caFile: ca.caFile, ...(await ca.issue("root", { hosts })) };
    await Cluster.with({ members: [{ kind, tls, args: ["--enable-v2"] }] }, async (cluster) => {
      const [member] = cluster.members;
      const files = ["--trusted-ca-file", tls.caFile, "--client-cert-file", tls.cert, "--client-key-file", tls.key];
      const proxy = await ProxyProcess.start({ args: ["--proxy-endpoints", member!.clientUrl, ...files] });
      cluster.beforeEnd(() => void proxy.dispose());
      const send = (method: string, path: string, body?: object, headers = {}) =>
        fetch(`${proxy.url}${path}`, {
          method,
          headers: { "content-type": "application/json", ...headers },
          ...(body && { body: JSON.stringify(body) }),
        });
      assert.equal((await send("PUT", "/v2/auth/users/root", { user: "root", password: "pw" })).status, 201);
      assert.equal((await send("PUT", "/v2/auth/enable")).status, 200);
      assert.equal((await member!.get("/v2/auth/users"))?.status, 200);
      for (const headers of [{}, { authorization: "" }]) {
        assert.equal((await send("GET", "/v2/auth/users", undefined, headers)).status, 401);
      }
      const login = { authorization: `Basic ${btoa("root:pw")}` };
      assert.equal((await send("GET", "/v2/auth/users", undefined, login)).status, 200);
      // Upstream's gateway rejects every certificate with a CN.
      if (member!.isUpstream) return;

      const root = { name: "root", password: "pw" };
      await send("POST", "/v3/auth/user/add", root);
      await send("POST", "/v3/auth/user/grant", { user: "root", role: "root" });
      await send("POST", "/v3/auth/enable", {});
      const { token } = (await (await send("POST", "/v3/auth/authenticate", root)).json()) as { token: string };
      assert.equal((await send("POST", "/v3/kv/range", { key: "aw==" }, { authorization: token })).status, 200);
      assert.match(await (await send("POST", "/v3/kv/range", { key: "aw==" })).text(), /user name is empty/);
      const websocket = new WebSocket(`ws://${proxy.endpoint}/v3/kv/range`);
      const response = new Promise((resolve) => websocket.addEventListener("message", ({ data }) => resolve(data)));
      websocket.addEventListener("open", () => websocket.send('{"key":"aw=="}'));
      assert.match(String(await response), /user name is empty/);
      websocket.close();
    });
  });
}
