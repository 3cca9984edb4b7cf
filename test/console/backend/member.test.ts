// A member with --console.
import assert from "node:assert/strict";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, before, test } from "node:test";
import type {
  ConsoleBackups,
  ConsoleFindings,
  ConsoleHost,
  ConsoleLeases,
  ConsoleMembers,
  ConsoleWriters,
} from "../../../src/console/index.ts";
import { startUsers } from "../../server/auth/support/users.ts";
import { freeAddress } from "../../support/addresses.ts";
import { getText } from "../../support/get-text.ts";
import { TestServer } from "../../support/server.ts";
import { ConsoleAddress } from "./console-program.ts";

let server: TestServer;
let page: ConsoleAddress;
let directory: string;

before(async () => {
  const listen = { client: await freeAddress(), peer: await freeAddress() };
  directory = await mkdtemp(join(tmpdir(), "console-member-"));
  process.env.ETCD_BACKUP_DIRECTORY = directory;
  const audit = ["--audit-log", join(directory, ".audit")];
  const flags = ["--console", "--cors", "*", ...audit];
  server = await TestServer.start("appliance", flags, { listen, advertised: listen });
  page = new ConsoleAddress(`http://${server.endpoint}/console/`);
});
after(async () => {
  await server?.stop();
  await rm(directory, { recursive: true });
});

test("it serves the page, which may load nothing from elsewhere", async () => {
  const { status, headers } = await page.request("./");
  assert.equal(status, 200);
  const policy = String(headers["content-security-policy"]);
  assert.match(policy, /^default-src 'none'; script-src 'self'; .*frame-ancestors 'none'/);
  assert.equal(headers["access-control-allow-origin"], undefined);
  const again = await page.request("./", { headers: { "If-None-Match": headers.etag } });
  assert.deepEqual([again.status, again.body], [304, ""]);
  assert.equal((await page.request("../console")).headers.location, "console/");
  assert.equal((await page.request("../console/main.tsx")).status, 404);
});

test("a member serves its own data", async () => {
  const host = await page.json<ConsoleHost>("api/host");
  assert.equal(host.servedBy, "member");
  const { members, servingId } = await page.json<ConsoleMembers>("api/members");
  assert.deepEqual(
    members.map(({ id, status }) => [id, status?.isLeader]),
    [[servingId, true]],
  );
  const status = `api/member/${servingId}/maintenance/status`;
  assert.equal((await page.json(status, { body: {} })).leader, servingId);
  assert.deepEqual(Object.keys(host.unanswered), []);
  const foreign = await page.request("api/host", { headers: { Origin: "http://elsewhere.example" } });
  assert.equal(foreign.status, 403);
});

test("it lists leases and locks, and rejects an invalid limit", async () => {
  for (const ID of [12, 11, 10]) {
    await page.json("../v3/lease/grant", { body: { ID, TTL: 600 } });
    await page.json("../v3/kv/put", { body: { key: btoa(`/lock/${ID.toString(16)}`), lease: ID } });
  }
  const { leases, leaseCount, queues } = await page.json<ConsoleLeases>("api/leases", { body: { limit: 2 } });
  assert.deepEqual([leases.map(({ id }) => id), leaseCount], [["10", "11"], 3]);
  assert.deepEqual(
    queues.map(({ prefix, entries }) => [atob(prefix), entries.map(({ lease }) => lease)]),
    [["/lock/", ["12", "11", "10"]]],
  );
  assert.equal((await page.request("api/leases", { body: { limit: "all" } })).status, 400);
});

test("with users, it reveals no more than the API does", async () => {
  const { client } = await startUsers(server.endpoint, { ann: [] });
  client.close();
  assert.equal((await page.json<ConsoleHost>("api/host")).needsLogin, true);
  for (const question of ["members", "certificates"]) {
    const { status, body } = await page.request(`api/${question}`);
    assert.deepEqual([status, JSON.parse(body).message], [400, "etcdserver: user name is empty"]);
  }
  const body = { name: "ann", password: "ann" };
  const { token } = await page.json<{ token: string }>("../v3/auth/authenticate", { body });
  const { members } = await page.json<ConsoleMembers>("api/members", { headers: { Authorization: token } });
  assert.equal(members.length, 1);
  const leases = { body: { limit: 1 } };
  assert.equal((await page.request("api/leases", leases)).status, 400);
  assert.equal((await page.request("api/leases", { ...leases, headers: { Authorization: token } })).status, 403);
});

test("findings are for every user, backups and writers for the root role", async () => {
  const backup = "etcd-2030-06-15T021503Z-r48211.db";
  await writeFile(join(directory, backup), "12345");
  const login = async (name: string, password: string) => {
    const body = { name, password };
    const response = await page.json<{ token: string }>("../v3/auth/authenticate", { body });
    return { headers: { Authorization: response.token } };
  };
  const root = await login("root", "root");
  const ann = await login("ann", "ann");
  const put = { body: { key: "YQ==" }, ...root };
  const { header } = await page.json<{ header: { revision: string } }>("../v3/kv/put", put);
  const writersAsked = { body: { changes: [{ revision: header.revision, type: "PUT" }] } };
  const aboutOf = async (visitor: object) => {
    const asked = { body: {}, ...visitor };
    const { findings } = await page.json<ConsoleFindings>("api/doctor", asked);
    return new Set(findings.map(({ about }) => about));
  };
  assert.deepEqual(await aboutOf(ann), new Set(["cluster", `http://${server.endpoint}`]));
  assert.ok((await aboutOf(root)).has("backups"));
  const { place, backups } = await page.json<ConsoleBackups>("api/backups", root);
  assert.deepEqual([place, backups.map(({ name }) => name)], [directory, [backup]]);
  const { writers } = await page.json<ConsoleWriters>("api/writers", { ...writersAsked, ...root });
  assert.equal(writers[header.revision]?.user, "root");
  for (const [question, asked] of [
    ["backups", {}],
    ["writers", writersAsked],
  ] as const) {
    assert.equal((await page.request(`api/${question}`, { ...asked, ...ann })).status, 403);
    assert.equal((await page.request(`api/${question}`, asked)).status, 400);
  }
  assert.equal((await page.request("api/doctor", { body: {} })).status, 400);
});

test("without the setting there is no page", async (t) => {
  const listen = { client: await freeAddress(), peer: await freeAddress() };
  const plain = await TestServer.start("appliance", [], { listen, advertised: listen });
  t.after(() => plain.stop());
  assert.equal((await getText(`http://${plain.endpoint}/console/`))?.status, 404);
});
