// Goal: clients log in, get errors for what they may not do, and continue by themselves when their token has expired.
// Python's etcd3 sends its token only over TLS.
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { Etcd3 } from "etcd3";
import { Client } from "../../../src/client/core/index.ts";
import { etcdserverpb, services } from "../../../src/wire/protobuf/index.ts";
import { runCommand } from "../../support/command.ts";
import { TestServer } from "../../support/server.ts";
import { requireUpstream, upstreamEtcdctl } from "../../support/upstream.ts";
import { startUsers, type Users } from "./support/users.ts";

const { AuthUserChangePasswordRequest, PutRequest } = etcdserverpb;
const { Put } = services["etcdserverpb.KV"];
const { UserChangePassword } = services["etcdserverpb.Auth"];

const users: Users = { ann: [{ kind: "READWRITE", key: "a", end: "b" }] };

async function start(t: TestContext) {
  const server = await TestServer.start("appliance");
  t.after(() => server.stop());
  const { client, as } = await startUsers(server.endpoint, users);
  t.after(() => client.close());
  /** After a password change, the user must log in again, even if the new password is the old one. */
  const endTokens = async (): Promise<void> => {
    const request = AuthUserChangePasswordRequest.create({ name: "ann", password: "ann" });
    await as("root").request(UserChangePassword, request);
  };
  return { endpoint: server.endpoint, endTokens };
}

test("npm's etcd3 continues when its token has expired", async (t) => {
  const { endpoint, endTokens } = await start(t);
  const auth = { username: "ann", password: "ann" };
  const client = new Etcd3({ hosts: endpoint, auth });
  t.after(() => client.close());
  await client.put("a").value("1");
  await endTokens();
  assert.equal(await client.get("a").string(), "1");
  await assert.rejects(client.get("b").exec(), /permission denied/);
});

test("the appliance's client continues when its token has expired", async (t) => {
  const { endpoint, endTokens } = await start(t);
  const credentials = { user: "ann", password: "ann" };
  const client = new Client({ endpoints: [endpoint], credentials });
  t.after(() => client.close());
  const put = (key: string) => client.unary(Put, PutRequest.create({ key: Buffer.from(key) }));
  await put("a");
  await endTokens();
  await put("a");
  await assert.rejects(put("b"), /permission denied/);
});

test("upstream etcdctl, a Go client, unlocks with a new token when the first has expired", async (t) => {
  if (requireUpstream(t, "etcdctl") === undefined) return;
  const { endpoint } = await start(t);
  const ctl = (...args: readonly string[]) =>
    runCommand(upstreamEtcdctl, ["--endpoints", endpoint, "--user", "ann:ann", ...args], { env: { ETCDCTL_API: "3" } });
  // The command that holds the lock invalidates the token.
  const passwd = `echo ann | "$0" --endpoints ${endpoint} --user root:root user passwd ann --interactive=false`;
  const locked = await ctl("lock", "a", "--", "sh", "-c", passwd, upstreamEtcdctl);
  assert.deepEqual([locked.exit, locked.stdout], [0, "Password updated\n"], locked.stderr);
  assert.equal((await ctl("get", "a", "a0", "--keys-only")).stdout, "");
});
