// Who may use `etcdctl console`: users of the cluster, those who have its link, and no other web page.
import assert from "node:assert/strict";
import { once } from "node:events";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { after, before, test } from "node:test";
import { WebSocket } from "ws";
import type { ConsoleHost } from "../../../src/console/index.ts";
import { etcdserverpb, services } from "../../../src/wire/protobuf/index.ts";
import { startUsers } from "../../server/auth/support/users.ts";
import { freeAddress } from "../../support/addresses.ts";
import { runCommand } from "../../support/command.ts";
import { ownCommand } from "../../support/own-command.ts";
import { TestServer } from "../../support/server.ts";
import { temporaryDirectory } from "../../support/temporary-directory.ts";
import { type Asked, base64, type ConsoleProgram, startConsole } from "./console-program.ts";

const { AuthUserChangePasswordRequest } = etcdserverpb;
const { UserChangePassword } = services["etcdserverpb.Auth"];

const key = base64("read/me");
const put = { body: { key, value: "" } };
const range = { body: { key } };

let server: TestServer;
let users: Awaited<ReturnType<typeof startUsers>>;
/** Without a user of its own. */
let anonymous: ConsoleProgram;
/** With the user `reader`. */
let readers: ConsoleProgram;

before(async () => {
  const listen = { client: await freeAddress(), peer: await freeAddress() };
  server = await TestServer.start("appliance", [], { listen, advertised: listen });
  const reader = { reader: [{ kind: "READ", key: "read/", end: "read0" }] } as const;
  users = await startUsers(server.endpoint, reader);
  const args = ["--endpoints", server.endpoint];
  [anonymous, readers] = await Promise.all([startConsole(args), startConsole([...args, "--user", "reader:reader"])]);
});
after(async () => {
  users?.client.close();
  await Promise.all([anonymous?.interrupt(), readers?.interrupt()]);
  await server?.stop();
});

test("without a user the page asks for a login, and has the rights of whoever logs in", async () => {
  const { page } = anonymous;
  assert.equal((await page.json<ConsoleHost>("api/host")).needsLogin, true);
  assert.match((await page.request("../v3/kv/range", range)).body, /user name is empty/);
  const tokenOf = async (name: string) => {
    const body = { name, password: name };
    return (await page.json("../v3/auth/authenticate", { body })).token as string;
  };
  const reader = { headers: { Authorization: await tokenOf("reader") } };
  const root = { headers: { Authorization: await tokenOf("root") } };
  assert.equal((await page.request("../v3/kv/put", { ...put, ...reader })).status, 403);
  assert.equal((await page.request("../v3/kv/put", { ...put, ...root })).status, 200);
  assert.equal((await page.json("../v3/kv/range", { ...range, ...reader })).count, "1");
  const url = new URL("../v3/kv/range", page.url.replace("http", "ws"));
  const protocols = ["Bearer", reader.headers.Authorization];
  const socket = new WebSocket(url, protocols, { origin: new URL(page.url).origin });
  socket.once("open", () => socket.send(JSON.stringify(range.body)));
  const [response] = await once(socket, "message");
  assert.equal(JSON.parse(String(response)).count, "1");
  assert.equal((await page.request("api/members")).status, 400);
  assert.equal((await page.request("api/members", reader)).status, 200);
});

test("with a user, the page is only for those who have the link", async () => {
  const { page } = readers;
  const bare = await page.request("login");
  assert.equal(bare.status, 401);
  assert.match(bare.body, /<form method="post"/);
  for (const path of ["api/host", "../v3/kv/range", "api/host?session=wrong"]) {
    const { status, body } = await page.request(path, path.startsWith("..") ? range : {});
    assert.equal(status, 401, path);
    assert.equal(JSON.parse(body).login, "visitor");
  }
  assert.equal((await page.request("./?password=wrong")).status, 401);

  const { status, headers } = await page.enter();
  assert.equal(status, 303);
  // Browsers would send a cookie to all ports of the host.
  assert.equal(headers["set-cookie"], undefined);
  const opens = (query: string) =>
    new Promise((resolve) => {
      const socket = new WebSocket(new URL(`../v3/watch${query}`, page.url.replace("http", "ws")));
      socket.once("open", () => resolve(true)).once("error", () => resolve(false));
      socket.once("open", () => socket.close());
    });
  assert.deepEqual([await opens(""), await opens(`?session=${page.session}`)], [false, true]);

  const host = await page.json<ConsoleHost>("api/host");
  assert.deepEqual([host.needsLogin, host.user], [false, "reader"]);
  assert.ok(!JSON.stringify(host).includes("reader:reader"));
  assert.equal((await page.request("../v3/kv/range", range)).status, 200);
  const { status: refused, body } = await page.request("../v3/kv/put", put);
  assert.deepEqual([refused, JSON.parse(body).message], [403, "etcdserver: permission denied"]);
});

test("live changes continue when the token of the command has expired", async () => {
  const { page } = readers;
  const live = async () => {
    const stream = await page.open("../v3/watch", { body: { create_request: { key } } });
    const first = await createInterface(stream)[Symbol.asyncIterator]().next();
    stream.destroy();
    return JSON.parse(first.value!).result;
  };
  assert.equal((await live()).canceled, undefined);
  // A change of the password ends all tokens of the user.
  const request = AuthUserChangePasswordRequest.create({ name: "reader", password: "reader" });
  await users.as("root").request(UserChangePassword, request);
  assert.equal((await live()).canceled, undefined);
});

test("the password may be the operator's, and typed", async (t) => {
  const file = join(await temporaryDirectory(t), "password");
  await writeFile(file, "correct horse\n");
  const args = ["--endpoints", server.endpoint, "--password-file", file];
  const { page, interrupt } = await startConsole(args);
  t.after(interrupt);
  assert.equal(new URL(page.url).search, "");
  const headers = { "Content-Type": "application/x-www-form-urlencoded" };
  const typed = await page.request("login", { body: "password=correct+horse", headers });
  assert.equal(typed.status, 303);
});

test("other sites, hosts and forms are rejected", async () => {
  const { page } = anonymous;
  const foreign: readonly [number, NonNullable<Asked["headers"]>][] = [
    [403, { Origin: "http://elsewhere.example" }],
    [403, { Origin: "null" }],
    [403, { "Sec-Fetch-Site": "cross-site" }],
    [403, { "Sec-Fetch-Site": "same-site" }],
    [403, { "X-Etcd-Console": undefined }],
    [403, { "Content-Type": "text/plain" }],
    [403, { "Content-Type": "application/x-www-form-urlencoded" }],
    [421, { Host: "rebound.example" }],
  ];
  for (const [status, headers] of foreign) {
    for (const path of ["../v3/kv/put", "api/doctor"]) {
      const response = await page.request(path, { body: {}, headers });
      assert.equal(response.status, status, `${path} ${JSON.stringify(headers)}`);
      assert.equal(response.headers["access-control-allow-origin"], undefined);
    }
  }
  const url = new URL("../v3/watch", page.url.replace("http", "ws"));
  const socket = new WebSocket(url, { origin: "http://elsewhere.example" });
  const opened = await new Promise((resolve) => {
    socket.once("open", () => resolve(true)).once("error", () => resolve(false));
  });
  assert.equal(opened, false);
});

test("it does not listen for other machines without TLS or a password", async () => {
  const [etcdctl, ...first] = ownCommand("etcdctl");
  const endpoints = ["--endpoints", server.endpoint];
  const args = [...first, ...endpoints, "console", "--port", "0", "--listen", "0.0.0.0"];
  const { exit, stderr } = await runCommand(etcdctl, args);
  assert.equal(exit, 128);
  assert.match(stderr, /--listen.*--cert-file, --key-file.*--password-file/);
});

test("without a password, only administrators see the files of this machine", async (t) => {
  const directory = await temporaryDirectory(t);
  const file = ["--file", join(directory, "etc/etcd.conf")];
  const [etcdctl, ...first] = ownCommand("etcdctl");
  for (const args of [["init"], ["issue", "client", "alice"]]) {
    const { exit, stderr } = await runCommand(etcdctl, [...first, "certs", ...args, ...file]);
    assert.equal(exit, 0, stderr);
  }
  await writeFile(join(directory, "etcd-2030-06-15T021503Z-r48211.db"), "x");
  const start = async (endpoint: string) => {
    const started = await startConsole(["--endpoints", endpoint, "--backup", directory, ...file]);
    t.after(started.interrupt);
    return started.page;
  };
  const page = await start(server.endpoint);
  const seenBy = async (name: string | undefined) => {
    const login = { body: { name, password: name } };
    const token = name && ((await page.json("../v3/auth/authenticate", login)).token as string);
    const headers = { Authorization: token };
    return [
      (await page.request("api/certificates", { headers })).body.includes("alice"),
      (await page.request("api/backups", { headers })).body.includes("r48211"),
      (await page.request("api/doctor", { headers, body: {} })).body.includes("r48211"),
    ];
  };
  assert.deepEqual(await seenBy(undefined), [false, false, false]);
  assert.deepEqual(await seenBy("reader"), [false, false, false]);
  assert.deepEqual(await seenBy("root"), [true, true, true]);
  const withoutCluster = await start(await freeAddress());
  assert.equal((await withoutCluster.request("api/backups")).status, 503);
});
