// Goal: no route of any port serves a foreign page, and none gives data to a caller without a permission.
// @reads SECURITY.md
import assert from "node:assert/strict";
import { once } from "node:events";
import { globSync, readFileSync } from "node:fs";
import { request as openRequest } from "node:http";
import { text } from "node:stream/consumers";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { type EndpointSource, openRoutes } from "../../../src/server/api/http/client-endpoints.ts";
import { gatewayRoutes } from "../../../src/wire/http/index.ts";
import { etcdserverpb, type MethodDescriptor, services, v3electionpb } from "../../../src/wire/protobuf/index.ts";
import { startSubProgram } from "../../proxy/grpc/support/sub-program.ts";
import { startProxiedServer } from "../../proxy/reverse/support/proxied-server.ts";
import { freeAddress } from "../../support/addresses.ts";
import { EtcdClient } from "../../support/etcd-client.ts";
import { routeTable } from "./support/route-table.ts";
import { startUsers } from "./support/users.ts";

const root = fileURLToPath(new URL("../../../", import.meta.url));
const read = (path: string) => readFileSync(root + path, "utf8");

const { Put, Range } = services["etcdserverpb.KV"];
const { LeaseGrant } = services["etcdserverpb.Lease"];
const { MemberAdd } = services["etcdserverpb.Cluster"];
const key = Buffer.from("secret");
const secret = "hunter2hunter2";
const leader = { name: key, key, rev: 1n, lease: 1n };

/** Enough for a request to pass validation, by service. The lease has the key. */
const fields: Record<string, object> = {
  KV: { key },
  Watch: { createRequest: etcdserverpb.WatchCreateRequest.create({ key }) },
  Lease: { id: 1n },
  Auth: { name: "root" },
  Lock: { name: key, key, lease: 1n },
  Election: { name: key, leader: v3electionpb.LeaderKey.create(leader), lease: 1n },
};

/** The methods that any user may call, besides those that need none. */
const forAnyUser = [
  "Cluster.MemberList",
  "Maintenance.Alarm",
  "Maintenance.Status",
  "Lease.LeaseGrant",
  "Lease.LeaseTimeToLive",
];

const foreignPages: readonly (readonly [number, Record<string, string>])[] = [
  [403, { Origin: "http://other.example" }],
  [403, { Origin: "null" }],
  [403, { "Sec-Fetch-Site": "cross-site", "Sec-Fetch-Dest": "script" }],
  [403, { Origin: "http://other.example", Connection: "Upgrade", Upgrade: "websocket" }],
  [421, { Host: "rebound.example", Origin: "http://rebound.example" }],
  [421, { Host: "rebound.example", "Accept-Language": "" }],
];

async function send(address: string, line: string, headers: Record<string, string>, body?: string) {
  const [method, path] = line.split(" ");
  const sent = { "Content-Type": "application/json", "X-Etcd-Console": "page", ...headers };
  const request = openRequest(`http://${address}${path}`, { method, headers: sent, agent: false });
  request.end(body ?? (method === "POST" ? JSON.stringify({ key: key.toString("base64") }) : undefined));
  const [response] = await once(request, "response");
  return { status: response.statusCode as number, body: await text(response) };
}

test("every path that the servers' source names has a row", () => {
  const directories = ["server/api", "server/peer", "server/certs", "proxy", "wire/http", "console/backend"];
  const sources = globSync(`src/{${directories}}/**/*.ts`, { cwd: root }).filter(
    (file) => !/test(ing\/|\.ts)/.test(file),
  );
  const find = (files: string[], pattern: RegExp) => files.flatMap((file) => [...read(file).matchAll(pattern)]);
  const named = [
    ...find(sources, /"(\/(?!var\/)[a-z][a-z0-9_/-]*)"/g),
    ...find(globSync("src/platform/base/*.ts", { cwd: root }), /Path = "(\/[^"]*)"/g),
  ].map(([, path]) => path!);
  const queries = find(["src/console/backend/console-handler.ts"], /(\w+): \["(?:GET|POST)"/g);
  const rows = Object.values(routeTable).flatMap((port) => port.map(([line]) => line.split(/[ ?]/)[1]!));
  const missing = [...named, ...queries.map(([, name]) => `/console/api/${name}`)].filter(
    (path) => !rows.some((row) => row === path || row.startsWith(path.replace(/\/?$/, "/"))),
  );
  assert.ok(named.includes("/appliance/store") && queries.length > 0);
  assert.deepEqual(missing, []);
});

test("every route of every port", async (t) => {
  const [metrics, proxyMetrics, grpcProxyMetrics, peer, client] = await Promise.all(
    Array.from({ length: 5 }, () => freeAddress()),
  );
  const { proxy } = await startProxiedServer(t, "appliance", {
    place: { client: client!, peer: peer! },
    args: ["--bcrypt-cost=4", "--enable-v2", "--console", "--enable-pprof", `--listen-metrics-urls=http://${metrics}`],
    proxyArgs: [`--listen-metrics-urls=http://${proxyMetrics}`],
  });
  const flags = ["--endpoints", client!, "--enable-pprof", "--metrics-addr", `http://${grpcProxyMetrics}`];
  const grpcProxy = (await startSubProgram(t, "grpc-proxy", flags)).address;
  const ports = { client, metrics, peer, proxy: proxy.endpoint, proxyMetrics, grpcProxy, grpcProxyMetrics };

  const v2 = (line: string, body?: object) =>
    send(client!, line, { Authorization: `Basic ${btoa("root:root")}` }, JSON.stringify(body));
  await v2(`PUT /v2/keys/secret?value=${secret}`);
  await v2("PUT /v2/auth/users/root", { user: "root", password: "root" });
  await v2("PUT /v2/auth/enable");
  await v2("PUT /v2/auth/roles/guest", { role: "guest", revoke: { kv: { read: ["/*"], write: ["/*"] } } });
  const users = await startUsers(client!, { ann: [] });
  t.after(() => users.client.close());
  const admin = users.as("root");
  await admin.request(LeaseGrant, LeaseGrant.request.create({ id: 1n, ttl: 600n }));
  await admin.request(Put, Put.request.create({ key, value: Buffer.from(secret), lease: 1n }));
  const learner = MemberAdd.request.create({ peerUrls: [`http://${await freeAddress()}`], isLearner: true });
  const { header, member } = await admin.request(MemberAdd, learner);
  const asMember = {
    "X-Etcd-Cluster-ID": header!.clusterId.toString(16),
    "X-Server-From": member!.id.toString(16),
    "X-Server-Version": "3.7.0",
  };
  const { token } = users.as("ann").options.metadata!;

  for (const [port, rows] of Object.entries(routeTable)) {
    const address = ports[port as keyof typeof ports]!;
    await t.test(`${port}: foreign pages are rejected`, async () => {
      const gateway = port === "client" || port === "proxy" ? [...gatewayRoutes.keys()] : [];
      for (const line of [...rows.map(([request]) => request), ...gateway.map((path) => `POST ${path}`)]) {
        for (const [status, headers] of foreignPages) {
          const response = await send(address, line, { ...headers, Authorization: admin.options.metadata!.token! });
          assert.equal(response.status, status, `${line} ${JSON.stringify(headers)}`);
          assert.match(response.body, /^Request rejected: it comes from a/);
        }
      }
    });
    await t.test(`${port}: callers without a permission get no data`, async () => {
      const found = [];
      for (const [line] of rows) {
        const anonymous = await send(address, line, asMember);
        const user = await send(address, line, { ...asMember, Authorization: token! });
        assert.doesNotMatch(anonymous.body + user.body, new RegExp(`${secret}|${btoa(secret)}|\\$2[ab]\\$`), line);
        found.push([line, ...new Set([anonymous.status, user.status])]);
      }
      assert.deepEqual(found, rows);
    });
  }

  const listed = read("SECURITY.md").split("| Route | Exposes |")[1]!.split("\n\n")[0]!;
  const open = [...listed.matchAll(/`(.+?)`/g)].map(([, route]) => route!);
  await t.test("SECURITY.md lists exactly the paths that need no user", () => {
    const paths = open.filter((route) => route.startsWith("/"));
    assert.deepEqual(paths.sort(), Object.keys(openRoutes({} as EndpointSource)).sort());
  });
  const openMethods = open.filter((route) => !route.startsWith("/"));
  for (const port of ["client", "proxy", "grpcProxy"] as const) {
    await t.test(`${port}: only the listed gRPC methods serve callers without a permission`, async (t) => {
      const grpc = new EtcdClient(ports[port]!);
      t.after(() => grpc.close());
      // The gRPC proxy lists itself as the only member.
      const own = port === "grpcProxy" ? ["Cluster.MemberList"] : [];
      assert.deepEqual(await listServed(grpc, {}), [...openMethods, ...own].sort());
      assert.deepEqual(await listServed(grpc, { token: token! }), [...openMethods, ...forAnyUser].sort());
    });
  }
  const { kvs } = await admin.request(Range, Range.request.create({ key }));
  assert.equal(String(kvs[0]?.value), secret);
  assert.match((await v2("GET /v2/keys/secret")).body, new RegExp(secret));
});

async function listServed(client: EtcdClient, metadata: Record<string, string>): Promise<string[]> {
  const served = [];
  for (const [path, methods] of Object.entries(services)) {
    const service = path.split(".").at(-1)!;
    for (const method of Object.values(methods) as MethodDescriptor<object, object>[]) {
      const stream = client.stream(method, { metadata }).end(method.request.create(fields[service]));
      const outcome = await once(stream, "data").then(([response]) => response.cancelReason ?? "", String);
      stream.on("error", () => {}).cancel();
      if (!/user name is empty|permission denied/.test(outcome)) served.push(`${service}.${method.name}`);
    }
  }
  return served.sort();
}
