// Goal: a token is valid on every member, for as long as upstream members accept it, and signed ones are the same for
// both.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { Client } from "../../../src/client/core/index.ts";
import { etcdserverpb, services } from "../../../src/wire/protobuf/index.ts";
import { Cluster } from "../../support/cluster/cluster.ts";
import { runCommand } from "../../support/command.ts";
import { EtcdClient } from "../../support/etcd-client.ts";
import { ownCommand } from "../../support/own-command.ts";
import { TestServer } from "../../support/server.ts";
import { temporaryDirectory } from "../../support/temporary-directory.ts";
import { requireUpstream } from "../../support/upstream.ts";
import { addUsers, logIn, startUsers, toVerdict, UserClient } from "./support/users.ts";

const { AuthEnableRequest, AuthenticateRequest, AuthStatusRequest, AuthUserDeleteRequest } = etcdserverpb;
const { PutRequest, RangeRequest } = etcdserverpb;
const { AuthEnable, Authenticate, AuthStatus, UserDelete } = services["etcdserverpb.Auth"];
const { Put, Range } = services["etcdserverpb.KV"];
const invalid = "16 etcdserver: invalid auth token";

test("a token works on every member at once, and on none after its user is deleted", async () => {
  const members = [{ kind: "appliance" }, { kind: "appliance" }, { kind: "appliance" }] as const;
  await Cluster.with({ members }, async (cluster) => {
    const clients = cluster.members.map(({ client }) => client);
    const nobody = new UserClient(clients[0]!);
    await addUsers(nobody, { root: [], ann: [{ kind: "READ", key: "a" }] });
    await nobody.request(AuthEnable, AuthEnableRequest.create());
    const range = RangeRequest.create({ key: Buffer.from("a"), serializable: true });
    for (let round = 0; round < 30; round++) {
      const { options } = await logIn(clients[round % 3]!, "ann");
      const next = clients[(round + 1) % 3]!;
      await next.request(Range, range, options);
    }
    const ann = await logIn(clients[0]!, "ann");
    const root = await logIn(clients[1]!, "root");
    await root.request(UserDelete, AuthUserDeleteRequest.create({ name: "ann" }));
    for (const client of clients) {
      const outcome = await client.call(Range, { ...range, serializable: false }, ann.options);
      assert.ok(outcome.kind === "failed" && outcome.error.code === 16);
    }
  });
});

test("tokens cannot be guessed: members with the same history give different ones", async (t) => {
  const tokensOfNewMember = async () => {
    const server = await TestServer.start("appliance");
    t.after(() => server.stop());
    const { client } = await startUsers(server.endpoint, {});
    t.after(() => client.close());
    const logins = await Promise.all(Array.from({ length: 50 }, () => logIn(client, "root")));
    return logins.map(({ options }) => /"([A-Za-z]{16})\.\d+"/.exec(JSON.stringify(options))![1]);
  };
  const tokens = (await Promise.all([tokensOfNewMember(), tokensOfNewMember()])).flat();
  assert.equal(new Set(tokens).size, 100);
  assert.equal(new Set(tokens.join("")).size, 52, "all letters are used");
});

/** Members that sign tokens with one key, upstream etcd's and the appliance's, each with its own users. */
async function startSigning(t: TestContext, method: string, makeKeys: (dir: string) => string) {
  const dir = await temporaryDirectory(t);
  const token = `jwt,sign-method=${method},${makeKeys(dir)},ttl=1m`;
  return Promise.all(
    (["appliance", "upstream"] as const).map(async (kind) => {
      const server = await TestServer.start(kind, ["--auth-token", token]);
      t.after(() => server.stop());
      const users = await startUsers(server.endpoint, { ann: [{ kind: "WRITE", key: "a" }] });
      t.after(() => users.client.close());
      return users;
    }),
  );
}

const openssl = (...args: readonly string[]) =>
  execFileSync("openssl", args, { stdio: ["ignore", "ignore", "ignore"] });

const keyMakers: Readonly<Record<string, (dir: string) => string>> = {
  RS256(dir) {
    const [key, pub] = [join(dir, "key.pem"), join(dir, "pub.pem")];
    openssl("genrsa", "-traditional", "-out", key, "2048");
    openssl("rsa", "-in", key, "-pubout", "-out", pub);
    return `pub-key=${pub},priv-key=${key}`;
  },
  ES256(dir) {
    const [key, pub] = [join(dir, "key.pem"), join(dir, "pub.pem")];
    openssl("ecparam", "-name", "prime256v1", "-genkey", "-noout", "-out", key);
    openssl("ec", "-in", key, "-pubout", "-out", pub);
    return `pub-key=${pub},priv-key=${key}`;
  },
  HS256(dir) {
    const key = join(dir, "secret");
    openssl("rand", "-hex", "-out", key, "32");
    return `priv-key=${key}`;
  },
};

for (const [method, makeKeys] of Object.entries(keyMakers)) {
  test(`tokens signed by ${method} are valid for upstream members too, and theirs for the appliance`, async (t) => {
    if (requireUpstream(t, "openssl") === undefined) return;
    if (requireUpstream(t, "etcd") === undefined) return;
    const [appliance, theirs] = await startSigning(t, method, makeKeys);
    const put = PutRequest.create({ key: Buffer.from("a") });
    for (const [from, to] of [
      [appliance!, theirs!],
      [theirs!, appliance!],
    ] as const) {
      await to.client.request(Put, put, from.as("ann").options);
    }
    assert.equal(await new UserClient(appliance!.client, "a.b.c").try(Put, put), invalid);
  });
}

test("a start without the keys for its tokens names the missing one", async () => {
  const start = (options: string) => TestServer.start("appliance", ["--auth-token", `jwt,sign-method=RS256${options}`]);
  await assert.rejects(start(""), /missing key data; expected pub-key, priv-key, or both/);
  await assert.rejects(start(",pub-key=/missing.pem"), /no such file.*\/missing.pem/);
});

test("with tokens disabled nobody gets one, and everything else is unchanged", async (t) => {
  const server = await TestServer.start("appliance", ["--auth-token", ""]);
  t.after(() => server.stop());
  const client = new EtcdClient(server.endpoint);
  t.after(() => client.close());
  const nobody = new UserClient(client);
  await addUsers(nobody, { root: [] });
  await nobody.request(AuthEnable, AuthEnableRequest.create());
  const request = AuthenticateRequest.create({ name: "root", password: "root" });
  assert.equal((await client.request(Authenticate, request)).token, "");
  const { enabled } = await nobody.request(AuthStatus, AuthStatusRequest.create());
  assert.equal(enabled, true);
  const put = PutRequest.create({ key: Buffer.from("a") });
  assert.equal(await new UserClient(client, "abc.1").try(Put, put), invalid);
});

test("a JWT expires with a change of users, for every request and on every member", async (t) => {
  const secret = join(await temporaryDirectory(t), "secret");
  await writeFile(secret, "0123456789abcdef0123456789abcdef");
  const args = ["--auth-token", `jwt,sign-method=HS256,priv-key=${secret}`];
  await Cluster.with({ members: [{ kind: "appliance" }, { kind: "appliance" }], args }, async (cluster) => {
    const leader = await cluster.leader();
    const [follower] = await cluster.followers();
    const nobody = new UserClient(leader.client);
    await addUsers(nobody, { root: [], ann: [] });
    await nobody.request(AuthEnable, AuthEnableRequest.create());
    const [root, ann] = [await logIn(leader.client, "root"), await logIn(leader.client, "ann")];
    await root.request(UserDelete, AuthUserDeleteRequest.create({ name: "ann" }));

    const { AuthDisable, UserAdd, UserList } = services["etcdserverpb.Auth"];
    const { LeaseGrant, LeaseLeases } = services["etcdserverpb.Lease"];
    const { MemberList } = services["etcdserverpb.Cluster"];
    const { Hash } = services["etcdserverpb.Maintenance"];
    const eve = etcdserverpb.AuthUserAddRequest.create({ name: "eve", password: "eve" });
    const lease = etcdserverpb.LeaseGrantRequest.create({ ttl: 60n });
    for (const { client } of [follower!, leader]) {
      const outcomes = [
        await client.call(AuthDisable, etcdserverpb.AuthDisableRequest.create(), root.options),
        await client.call(UserAdd, eve, root.options),
        await client.call(UserList, etcdserverpb.AuthUserListRequest.create(), root.options),
        await client.call(Hash, etcdserverpb.HashRequest.create(), root.options),
        await client.call(LeaseLeases, etcdserverpb.LeaseLeasesRequest.create(), root.options),
        await client.call(LeaseGrant, lease, ann.options),
        await client.call(MemberList, etcdserverpb.MemberListRequest.create(), ann.options),
      ];
      assert.deepEqual(outcomes.map(toVerdict), Array(outcomes.length).fill(invalid));
    }
    const put = PutRequest.create({ key: Buffer.from("a") });
    assert.equal(await root.try(Put, put), "3 etcdserver: revision of auth store is old");

    // The old token does not prevent a new login.
    const login = AuthenticateRequest.create({ name: "root", password: "root" });
    const { token } = await root.request(Authenticate, login);
    assert.equal(await new UserClient(follower!.client, token).try(UserAdd, eve), "allowed");
    const [etcdctl, ...first] = ownCommand("etcdctl");
    const flags = ["--endpoints", follower!.endpoint, "--user", "root:root"];
    const { exit, stderr } = await runCommand(etcdctl, [...first, ...flags, "auth", "disable"]);
    assert.equal(exit, 0, stderr);
  });
});

test("the client keeps a lease alive after its JWT has expired", async (t) => {
  if (requireUpstream(t, "openssl") === undefined) return;
  const key = keyMakers.HS256!(await temporaryDirectory(t));
  const server = await TestServer.start("appliance", ["--auth-token", `jwt,sign-method=HS256,${key}`]);
  t.after(() => server.stop());
  const users = await startUsers(server.endpoint, { ann: [] });
  t.after(() => users.client.close());
  const { LeaseGrant } = services["etcdserverpb.Lease"];
  const root = users.as("root");
  const grant = () => root.request(LeaseGrant, etcdserverpb.LeaseGrantRequest.create({ ttl: 600n }));
  const [first, second] = [await grant(), await grant()];
  const credentials = { user: "root", password: "root" };
  const client = new Client({ endpoints: [server.endpoint], credentials });
  t.after(() => client.close());
  assert.equal((await client.keepAlive(first.id).next()).value?.ttl, 600n);
  await root.request(UserDelete, AuthUserDeleteRequest.create({ name: "ann" }));
  // Sent on the open stream, whose token is from before the change.
  assert.equal((await client.keepAlive(second.id).next()).value?.ttl, 600n);
});
