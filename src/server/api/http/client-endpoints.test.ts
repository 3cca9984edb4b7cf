import assert from "node:assert/strict";
import { Readable } from "node:stream";
import { test } from "node:test";
import { applianceVersion, unlimitedReservation } from "../../../platform/base/index.ts";
import type { HttpRequest } from "../../../wire/http/index.ts";
import { clientEndpoints, type EndpointSource } from "./client-endpoints.ts";
import type { HealthSource } from "./health.ts";

const openRules = { hostNames: [], corsOrigins: ["*"], hosts: ["*"] };

function source(health: Partial<HealthSource> = {}): EndpointSource {
  return {
    serverVersion: "3.5.17",
    clusterVersion: () => "3.5.0",
    storageVersion: () => "3.5.0",
    metrics: async () => "# HELP\n",
    clusterReport: () => Promise.reject(new Error("not requested")),
    dataCondition: () => ({ state: "intact", detail: "", remedy: "", repairs: [] }),
    debugVars: async () => ({ cmdline: ["etcd"], file_descriptor_limit: 7 }),
    conditions: () => assert.fail("not requested"),
    gateway: undefined,
    profiles: undefined,
    v2: undefined,
    console: undefined,
    health: {
      activeAlarms: () => [],
      hasLeader: () => true,
      isLearner: () => false,
      diskFault: () => undefined,
      slowness: () => undefined,
      checkRead: async () => {},
      healthAnswered() {},
      checked() {},
      ...health,
    },
  };
}

function get(url: string, more: Partial<HttpRequest> = {}): HttpRequest {
  const { pathname, searchParams } = new URL(url, "http://localhost");
  return {
    method: "GET",
    path: pathname,
    query: searchParams,
    rawQuery: searchParams.toString(),
    headers: new Map(),
    host: "localhost:2379",
    isTls: false,
    peer: {
      remoteAddress: "127.0.0.1:1",
      localAddress: "127.0.0.1:2379",
      isEncrypted: false,
      commonNames: [],
    },
    body: Readable.from([]),
    memory: unlimitedReservation(),
    onGone() {},
    ...more,
  };
}

test("/version has the versions of server, cluster and storage, then the appliance's release", async () => {
  const response = await clientEndpoints(source(), openRules).handle(get("/version"));
  const own = `"applianceVersion":"${applianceVersion}","applianceCommit":"source"`;
  assert.equal(response.body, `{"etcdserver":"3.5.17","etcdcluster":"3.5.0","storage":"3.5.0",${own}}`);
  assert.equal(response.headers["Access-Control-Allow-Origin"], "*");
});

test("/debug/vars has the variables of Go programs", async () => {
  const response = await clientEndpoints(source(), openRules).handle(get("/debug/vars"));
  assert.equal(response.body, '{\n"cmdline": ["etcd"],\n"file_descriptor_limit": 7\n}\n');
});

test("/health responds as etcd does", async () => {
  const send = async (health: Partial<HealthSource>, url = "/health") => {
    const { status, body } = await clientEndpoints(source(health), openRules).handle(get(url));
    return [status, body];
  };
  const alarm = { activeAlarms: () => [{ memberId: 1n, alarm: 1, unknown: undefined }] as const };
  assert.deepEqual(await send({}), [200, '{"health":"true","reason":""}']);
  assert.deepEqual(await send(alarm), [503, '{"health":"false","reason":"ALARM NOSPACE"}\n']);
  assert.deepEqual(await send(alarm, "/health?exclude=NOSPACE"), [200, '{"health":"true","reason":""}']);
  assert.deepEqual(await send({ hasLeader: () => false }), [503, '{"health":"false","reason":"RAFT NO LEADER"}\n']);
  const broken = {
    checkRead: async () => {
      throw new Error("etcdserver: request timed out");
    },
  };
  assert.deepEqual(await send(broken), [
    503,
    '{"health":"false","reason":"RANGE ERROR:etcdserver: request timed out"}\n',
  ]);
});

test("/readyz lists its checks, and each has its own path", async () => {
  const fault = { diskFault: () => "no space left on device" };
  const send = async (url: string, health: Partial<HealthSource> = {}) =>
    String((await clientEndpoints(source(health), openRules).handle(get(url))).body);
  assert.equal(await send("/readyz"), "ok\n");
  assert.match(await send("/readyz?verbose"), /^\[\+\]data_corruption ok\n[\s\S]*\nok\n$/);
  assert.match(await send("/readyz", fault), /\[-\]disk_writable failed: no space left on device\n/);
  assert.equal(await send("/readyz?exclude=disk_writable", fault), "ok\n");
  assert.equal(await send("/livez", fault), "ok\n");
  assert.equal(await send("/livez/serializable_read"), "ok\n");
  const slow = { slowness: () => "a write to the log takes 612 ms" };
  assert.equal(await send("/livez", slow), "ok\n");
  assert.match(await send("/livez?verbose", slow), /^\[!\]fit_to_lead degraded: a write to the log takes 612 ms\n/);
  assert.equal(await send("/livez/unheard_of"), "404 page not found\n");
});

test("other methods and paths are rejected", async () => {
  const handler = clientEndpoints(source(), openRules).handle;
  const posted = await handler(get("/health", { method: "POST" }));
  assert.deepEqual([posted.status, posted.headers.Allow], [405, "GET"]);
  assert.equal((await handler(get("/constructor"))).status, 404);
  assert.equal((await handler(get("/anything", { method: "OPTIONS" }))).status, 200);
});

test("a host that is not listed is rejected on plain HTTP only", async () => {
  const handler = clientEndpoints(source(), { hostNames: [], corsOrigins: ["*"], hosts: ["etcd.example"] }).handle;
  assert.equal((await handler(get("/version"))).status, 421);
  assert.equal((await handler(get("/version", { isTls: true }))).status, 200);
  assert.equal((await handler(get("/version", { host: "etcd.example:2379" }))).status, 200);
});

test("a listed origin is echoed, another one gets no header", async () => {
  const rules = { hostNames: [], corsOrigins: ["https://a.example"], hosts: ["*"] };
  const send = (origin: string) =>
    clientEndpoints(source(), rules).handle(get("/version", { headers: new Map([["origin", origin]]) }));
  const header = "Access-Control-Allow-Origin";
  assert.equal((await send("https://a.example")).headers[header], "https://a.example");
  assert.equal((await send("https://b.example")).headers[header], undefined);
});

test("the gateway serves /v3/ and its former paths, and nothing if it is disabled", async () => {
  const gateway = ({ path }: HttpRequest) => ({ status: 200, headers: {}, body: path });
  const { handle, acceptsWebsocket } = clientEndpoints({ ...source(), gateway }, openRules);
  const send = async (path: string) => {
    const { status, headers, body } = await handle(get(path, { method: "POST", path }));
    return [status, headers.Location ?? body];
  };
  assert.deepEqual(await send("/v3/kv/put"), [200, "/v3/kv/put"]);
  assert.deepEqual(await send("/v3beta/kv/put"), [200, "/v3/kv/put"]);
  assert.deepEqual(await send("/v3alpha/kv/put"), [404, "404 page not found\n"]);
  assert.deepEqual(await send("/v3"), [307, "/v3/"]);
  assert.deepEqual(await send("//v3/./kv//put"), [307, "/v3/kv/put"]);
  assert.deepEqual([get("/v3/watch"), get("/health")].map(acceptsWebsocket), [true, false]);
  const off = clientEndpoints(source(), openRules);
  assert.equal((await off.handle(get("/v3/kv/put"))).status, 404);
  assert.ok(!off.acceptsWebsocket(get("/v3/watch")));
  const strict = clientEndpoints({ ...source(), gateway }, { ...openRules, hosts: ["other"] });
  assert.ok(!strict.acceptsWebsocket(get("/v3/watch")));
});
