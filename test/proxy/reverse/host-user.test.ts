// The users in certificates, through a proxy and over JSON, and what becomes of a proxy's certificate.
import assert from "node:assert/strict";
import { once } from "node:events";
import { cpSync, readFileSync, writeFileSync } from "node:fs";
import http from "node:http";
import https from "node:https";
import { text } from "node:stream/consumers";
import { test } from "node:test";
import { WebSocket } from "ws";
import { etcdserverpb, services } from "../../../src/wire/protobuf/index.ts";
import { Site } from "../../lifecycle/site.ts";
import { freeAddress } from "../../support/addresses.ts";
import { eventually } from "../../support/cluster/eventually.ts";
import { runCommand } from "../../support/command.ts";
import { EtcdClient } from "../../support/etcd-client.ts";
import { EtcdProcess } from "../../support/etcd-process.ts";
import { type Host, hangTimeout } from "../../support/hosts/host.ts";
import { SteadyWatch } from "./support/steady-watch.ts";

const { Put, Range } = services["etcdserverpb.KV"];
const { Watch } = services["etcdserverpb.Watch"];
const { LeaseGrant, LeaseKeepAlive } = services["etcdserverpb.Lease"];
const [allowed, noUser, denied, invalid] = [
  /"revision"/,
  /user name is empty/,
  /permission denied/,
  /invalid auth token/,
];
const key = Buffer.from("app/a");
const origin = "http://page.test";

type Headers = Record<string, string>;
interface Target {
  readonly url: string;
  readonly tls?: { ca: Buffer; cert: Buffer; key: Buffer; servername: string };
}

const at = (host: Host): Target => ({ url: `http://localhost:${host.ports.client}` });

async function read(
  { url, tls }: Target,
  { headers = {} as Headers, name = "app/a", path = "/v3/kv/range", method = "POST" } = {},
) {
  const request = (tls ? https : http).request(url + path, { ...tls, method, headers, agent: false });
  const [response] = await once(request.end(method === "POST" ? JSON.stringify({ key: btoa(name) }) : ""), "response");
  return text(response);
}

async function readByWebsocket({ url, tls }: Target, headers: Headers = {}) {
  const socket = new WebSocket(`${url}/v3/kv/range`, { ...tls, headers });
  await once(socket, "open");
  socket.send(JSON.stringify({ key: key.toString("base64") }));
  return String(await once(socket, "message").finally(() => socket.terminate()));
}

function until(expected: RegExp, get: () => Promise<string>) {
  return eventually(
    `${expected}`,
    async () => {
      assert.match(await get(), expected);
      return true;
    },
    hangTimeout,
  );
}

async function assertOnlyProgramsAreUsers(target: Target) {
  assert.match(await read(target), allowed);
  assert.match(await readByWebsocket(target), allowed);
  assert.match(await read(target, { name: "other" }), denied);
  for (const authorization of ["x.1", ""]) assert.match(await read(target, { headers: { authorization } }), invalid);
  assert.match(await readByWebsocket(target, { cookie: "token=x.1" }), invalid);
  assert.match(await readByWebsocket(target, { authorization: "x.1" }), noUser);
  const marks = {
    accept: "local-client",
    "grpcgateway-accept": "local-client",
    "grpc-metadata-grpcgateway-accept": "local-client",
  };
  const pages: Headers[] = [
    { origin },
    { origin: "null" },
    { origin: target.url },
    { origin, host: "page.test" },
    { "sec-fetch-site": "same-origin" },
    { origin, ...marks },
  ];
  for (const headers of pages) {
    assert.match(await read(target, { headers }), noUser);
    assert.match(await readByWebsocket(target, headers), noUser);
  }
  assert.match(
    await read(target, { method: "GET", path: "/console/api/members", headers: { "x-etcd-console": "page" } }),
    noUser,
  );
}

test("a certificate's user works through a proxy and over JSON", async (t) => {
  const initFlags = ["ETCD_AUDIT_LOG=stderr", "ETCD_CONSOLE=true", "ETCD_CORS=*", "ETCD_GRPC_GATEWAY_CERT_AUTH=true"];
  const site = await Site.create(t, { size: 1, initFlags });
  const m1 = site.members[0]!;
  const web = await site.addProxy("web", "--host-user", "app");
  // Even a page that --cors allows gets no user.
  await web.stop();
  web.start({ ETCD_CORS: "*" });
  await until(allowed, () => read(at(web)));
  const place = ["--out", web.directory, "--client-port", `${web.ports.client}`, "--data-dir", web.at("data")];
  const add = ["cluster", "add-proxy", `web=${web.address}`, ...place, "--yes", "-w", "json"];
  const listed = async () => JSON.parse(await m1.ctl("cluster", "proxies", "-w", "json")).proxies.at(-1);
  const conditions = (host: Host) => read(at(host), { method: "GET", path: "/appliance/conditions" });

  await t.test("local JSON clients are the host user, and web pages and other proxies are not", async () => {
    await assertOnlyProgramsAreUsers(at(web));
    assert.match((await m1.tryCtl(["doctor", "-w", "json"])).stdout, /cors-allows-all/);
    for (const name of ["host", "via", "forwarded", "x-forwarded-for"])
      assert.match(await read(at(web), { headers: { [name]: "page.test" } }), noUser);
    assert.match(await read(at(site.proxy)), noUser);
    assert.ok(await m1.log.shows(/"user":"app","host":"web\/\w{16}"/, { ...hangTimeout, from: 0 }));
  });

  await t.test("with the setting, JSON clients are the user in their CN, and web pages are not", async () => {
    await m1.ctl("certs", "issue", "client", "app");
    const file = (name: string) => readFileSync(m1.at("ca/clients/app", name));
    await assertOnlyProgramsAreUsers({
      url: m1.clientUrl,
      tls: { ca: file("ca.crt"), cert: file("app.crt"), key: file("app.key"), servername: "localhost" },
    });
  });

  await t.test("gRPC calls are the host user's, and others do not share its watches and renewals", async (t) => {
    const client = new EtcdClient(`localhost:${web.ports.client}`);
    t.after(() => client.close());
    const { id } = await client.request(LeaseGrant, LeaseGrant.request.create({ ttl: 600n }));
    const put = Put.request.create({ key, lease: id });
    const watches = [new SteadyWatch(client, 1, key), new SteadyWatch(client, 1, key)];
    const { header } = await client.request(Put, put);
    for (const watch of watches) await watch.reached(header!.revision);
    const createRequest = etcdserverpb.WatchCreateRequest.create({ key });
    const check = async (metadata: Headers, expected: RegExp) => {
      for (const outcome of await Promise.all([
        client.call(Put, put, { metadata }),
        client.exchange(Watch, Watch.request.create({ createRequest }), { metadata }),
        client.exchange(LeaseKeepAlive, LeaseKeepAlive.request.create({ id }), { metadata }),
      ])) {
        if (outcome.kind === "failed") assert.match(outcome.error.details, expected);
        else assert.match("cancelReason" in outcome.response ? outcome.response.cancelReason : "", expected);
      }
    };
    await Promise.all([
      check({}, /^$/),
      check({ token: "x.1" }, invalid),
      check({ origin }, noUser),
      check({ origin, "grpcgateway-accept": "local-client" }, noUser),
    ]);
    for (const watch of watches) watch.stop();
  });

  for (const kind of ["gRPC", "reverse"]) {
    await t.test(`the clients of a ${kind} proxy on the host are not the host user`, async (t) => {
      const [address, { url }] = [await freeAddress(), at(web)];
      const args =
        kind === "gRPC"
          ? ["grpc-proxy", "start", `--listen-addr=${address}`, `--endpoints=${url}`]
          : ["--proxy=on", `--listen-client-urls=http://${address}`, `--proxy-endpoints=${url}`];
      const relay = new EtcdProcess([...site.command("etcd"), ...args, "--data-dir", web.at(kind)]);
      t.after(() => relay.kill());
      const target = { url: `http://${address}` };
      await until(/"true"/, () => read(target, { method: "GET", path: "/health" }));
      const [local, client] = [new EtcdClient(`localhost:${web.ports.client}`), new EtcdClient(address)];
      for (const one of [local, client]) t.after(() => one.close());
      const { id } = await local.request(LeaseGrant, LeaseGrant.request.create({ ttl: 600n }));
      await local.request(Put, Put.request.create({ key, lease: id }));
      const createRequest = etcdserverpb.WatchCreateRequest.create({ key });
      for (const outcome of [
        await client.call(Range, Range.request.create({ key, serializable: true })),
        await client.exchange(Watch, Watch.request.create({ createRequest })),
        await client.exchange(LeaseKeepAlive, LeaseKeepAlive.request.create({ id })),
        await client.call(Put, Put.request.create({ key })),
      ]) {
        if (outcome.kind === "failed") assert.match(outcome.error.details, noUser);
        else assert.match("cancelReason" in outcome.response ? outcome.response.cancelReason : "", noUser);
      }
      if (kind === "reverse") for (const get of [read, readByWebsocket]) assert.match(await get(target), noUser);
    });
  }

  await t.test("the visitors of etcdctl console on the host need a login", async (t) => {
    const { hostname, port, origin: url } = new URL(`http://${await freeAddress()}`);
    const args = ["console", "--endpoints", at(web).url, "--listen", hostname, "--port", port];
    const relay = new EtcdProcess([...site.command("etcdctl"), ...args]);
    t.after(() => relay.kill());
    const headers = { origin: url, "x-etcd-console": "page", "content-type": "application/json" };
    const get = (name: string) => read({ url }, { method: "GET", path: `/console/api/${name}`, headers });
    await until(/needsLogin/, () => get("host"));
    assert.match(await read({ url }, { headers }), noUser);
    assert.match(await readByWebsocket({ url }, { origin: url }), noUser);
    assert.match(await get("members"), noUser);
    assert.match(await read({ url }, { path: "/console/api/doctor", headers }), /login-required/);
  });

  await t.test("the host user is never root, and never exposed", async () => {
    const readFiles = () => [web.at("web.join"), m1.at("pki/revoked.crl")].map((path) => readFileSync(path));
    const before = readFiles();
    assert.match((await m1.tryCtl([...add, "--host-user=new", "--expose"])).stderr, /cannot be combined/);
    await m1.ctl("user", "grant-role", "app", "root");
    for (const user of ["root", "app"])
      assert.match((await m1.tryCtl([...add, "--host-user", user])).stderr, /must not be root/);
    assert.deepEqual(readFiles(), before);
    assert.match(await read(at(web)), denied);
    assert.match(await read(at(web), { path: "/v3/auth/user/list" }), denied);
    await m1.ctl("user", "revoke-role", "app", "root");
    assert.equal(JSON.parse(await m1.ctl(...add, "--host-user=app")).changed, false);
  });

  await t.test("a clone cannot be exposed either, and is reported while it runs", async () => {
    const clone = await site.addHost("clone", web.address);
    cpSync(web.at("pki"), clone.at("pki"), { recursive: true });
    const start = (host: string) => {
      const settings = readFileSync(web.at("etcd.conf"), "utf8").replaceAll(web.directory, clone.directory);
      writeFileSync(
        clone.at("etcd.conf"),
        settings.replace(`localhost:${web.ports.client}`, `${host}:${clone.ports.client}`),
      );
      clone.start();
    };
    start("0.0.0.0");
    assert.ok(await clone.log.shows(/Cannot listen on .* has the host user app/, { ...hangTimeout, from: 0 }));
    await clone.stop();
    const [program, ...args] = site.command("etcd");
    const checked = await runCommand(program, [...args, "--check-config", "--config-file", clone.at("etcd.conf")]);
    assert.match(checked.stdout, /problem .* has the host user app/);
    start("localhost");
    await until(/web is cloned/, async () => (await m1.tryCtl(["cluster", "proxies"])).stderr);
    assert.match((await m1.tryCtl(["doctor"])).stdout, /in use on several hosts/);
    await clone.stop();
    await eventually("no clone is listed", async () => (await listed()).clones.length === 0, hangTimeout);
  });

  await t.test("a renewal keeps the user", async () => {
    await site.proxy.stop();
    site.advanceClock(300);
    assert.ok(await web.log.shows(/renewed the certificate/, { ...hangTimeout, from: 0 }));
    await web.restart();
    await until(allowed, () => read(at(web)));
    assert.equal((await listed()).hostUser, "app");
  });

  await t.test("another user, or none, revokes the former certificate, and the proxy reports that", async () => {
    for (const [user, expected] of [
      ["Other_user", denied],
      ["", noUser],
    ] as const) {
      await m1.ctl(...add, `--host-user=${user}`);
      await until(/may be revoked.*join file/, () => conditions(web));
      await web.ctl("init", "--from", web.at("web.join"), "--yes");
      await web.restart();
      await until(expected, () => read(at(web)));
      assert.equal((await listed()).hostUser, user || null);
    }
  });

  await t.test("a proxy that gets its first user works until it has the new file", async () => {
    assert.equal(JSON.parse(await m1.ctl(...add, "--host-user=app")).steps.length, 1);
    assert.equal((await listed()).hostUser, null);
    await web.ctl("init", "--from", web.at("web.join"), "--yes");
    await web.restart();
    await until(allowed, () => read(at(web)));
  });

  await t.test("a proxy that was off for too long reports its expired certificate", async () => {
    site.advanceClock(100);
    site.proxy.start();
    await until(/has expired.*join file/, () => conditions(site.proxy));
  });
});
