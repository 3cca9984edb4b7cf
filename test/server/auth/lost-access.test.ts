// Streams of real processes end with their permission. test/sim/access has gRPC through proxies, and the races.
import assert from "node:assert/strict";
import { once } from "node:events";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { etcdserverpb as pb, services, v3lockpb } from "../../../src/wire/protobuf/index.ts";
import { WatchingClient } from "../../proxy/grpc/support/watching.ts";
import { eventually } from "../../support/cluster/eventually.ts";
import { TestServer } from "../../support/server.ts";
import { temporaryDirectory } from "../../support/temporary-directory.ts";
import { openV2, requestV2 } from "../v2/v2-client.ts";
import { linesUntil } from "../v2/wait-streams.ts";
import { buffers, logIn, startUsers, type UserClient } from "./support/users.ts";

const Auth = services["etcdserverpb.Auth"];
const { Put } = services["etcdserverpb.KV"];
const put = (key: string, value: string) => pb.PutRequest.create({ key: Buffer.from(key), value: Buffer.from(value) });

for (const tokens of ["simple", "jwt"]) {
  test(`with ${tokens} tokens, only the watch that has lost its permission ends`, async (t) => {
    const secret = join(await temporaryDirectory(t), "secret");
    await writeFile(secret, "s".repeat(32));
    const type = tokens === "jwt" ? `jwt,sign-method=HS256,priv-key=${secret}` : tokens;
    const server = await TestServer.start("appliance", ["--bcrypt-cost=4", `--auth-token=${type}`]);
    t.after(() => server.stop());
    const grants = ["a", "b"].map((key) => ({ kind: "READ" as const, key }));
    const { client, as } = await startUsers(server.endpoint, { ann: grants });
    t.after(() => client.close());
    const metadata = as("ann").options.metadata as { token: string };
    const watching = new WatchingClient(client, metadata);
    t.after(() => watching.close());
    for (const key of ["a", "b"]) watching.create({ key: Buffer.from(key) });
    await watching.created(2);
    const socket = new WebSocket(`ws://${server.endpoint}/v3/watch`, ["Bearer", metadata.token]);
    t.after(() => socket.close());
    const messages: string[] = [];
    socket.onmessage = ({ data }) => messages.push(data);
    await once(socket, "open");
    socket.send(JSON.stringify({ create_request: { key: btoa("a") } }));
    await once(socket, "message");

    const root = () => logIn(client, "root");
    const change = pb.AuthUserChangePasswordRequest.create({ name: "ann", password: "ann" });
    await (await root()).request(Auth.UserChangePassword, change);
    const revocation = pb.AuthRoleRevokePermissionRequest.create({ role: "ann", ...buffers({ key: "a" }) });
    await (await root()).request(Auth.RoleRevokePermission, revocation);
    await (await root()).request(Put, put("a", "secret"));
    const { header } = await (await root()).request(Put, put("b", "public"));

    await watching.reached(header!.revision);
    const { watchId, cancelReason } = await watching.answer(({ canceled }) => canceled);
    assert.equal(watchId, 0n);
    assert.equal(cancelReason, "rpc error: code = PermissionDenied desc = etcdserver: permission denied");
    assert.deepEqual(watching.events(0n), []);
    await eventually("the websocket gets a response", async () => messages.length > 1);
    assert.match(messages[1]!, /"canceled":true.*permission denied/);
  });

  test(`with ${tokens} tokens, a wait for a lock outlives its token, but not its permission`, async (t) => {
    const secret = join(await temporaryDirectory(t), "secret");
    await writeFile(secret, "s".repeat(32));
    const type = tokens === "jwt" ? `jwt,sign-method=HS256,priv-key=${secret}` : tokens;
    const server = await TestServer.start("appliance", ["--bcrypt-cost=4", `--auth-token=${type}`]);
    t.after(() => server.stop());
    const grants = ["a", "b"].map((key) => ({ kind: "READWRITE" as const, key: `${key}/`, end: `${key}0` }));
    const { client, as } = await startUsers(server.endpoint, { ann: grants });
    t.after(() => client.close());
    const root = () => logIn(client, "root");
    const { Lock, Unlock } = services["v3lockpb.Lock"];
    const count = async (name: string) => {
      const range = pb.RangeRequest.create(buffers({ key: `${name}/`, end: `${name}0` }));
      return (await (await root()).request(services["etcdserverpb.KV"].Range, range)).count;
    };
    const request = (name: string) => v3lockpb.LockRequest.create({ name: Buffer.from(name) });
    await as("root").request(Lock, request("a"));
    const { key } = await as("root").request(Lock, request("b"));
    const [denied, served] = ["a", "b"].map((name) => as("ann").try(Lock, request(name)));
    await eventually("both wait", async () => (await count("a")) + (await count("b")) === 4);

    // This ends her tokens of either type, although the password is the same.
    const change = pb.AuthUserChangePasswordRequest.create({ name: "ann", password: "ann" });
    await (await root()).request(Auth.UserChangePassword, change);
    const revocation = pb.AuthRoleRevokePermissionRequest.create({ role: "ann", ...buffers(grants[0]!) });
    await (await root()).request(Auth.RoleRevokePermission, revocation);
    assert.deepEqual([await denied, await count("a")], ["2 etcdserver: permission denied", 1]);
    await (await root()).request(Unlock, v3lockpb.UnlockRequest.create({ key }));
    assert.deepEqual([await served, await count("b")], ["allowed", 1]);
  });

  test(`with ${tokens} tokens, a new password ends its user's watches and waits, and no others`, async (t) => {
    const secret = join(await temporaryDirectory(t), "secret");
    await writeFile(secret, "s".repeat(32));
    const type = tokens === "jwt" ? `jwt,sign-method=HS256,priv-key=${secret}` : tokens;
    const server = await TestServer.start("appliance", ["--bcrypt-cost=4", `--auth-token=${type}`]);
    t.after(() => server.stop());
    const grants = [{ kind: "READWRITE" as const, key: "a", end: "b" }];
    const { client, as } = await startUsers(server.endpoint, { ann: grants, bob: grants });
    t.after(() => client.close());
    const watch = async ({ options }: UserClient, startRevision = 0n): Promise<WatchingClient> => {
      const watching = new WatchingClient(client, options.metadata as { token: string });
      t.after(() => watching.close());
      watching.create({ key: Buffer.from("a"), startRevision });
      await watching.created();
      return watching;
    };
    const [ann, bob] = [await watch(as("ann")), await watch(as("bob"))];
    const { Lock } = services["v3lockpb.Lock"];
    const lock = v3lockpb.LockRequest.create({ name: Buffer.from("a") });
    await as("root").request(Lock, lock);
    const waiting = as("ann").try(Lock, lock);
    const queue = pb.RangeRequest.create(buffers({ key: "a/", end: "a0" }));
    const { Range } = services["etcdserverpb.KV"];
    await eventually("ann waits", async () => (await as("root").request(Range, queue)).count === 2);

    const change = pb.AuthUserChangePasswordRequest.create({ name: "ann", password: "new" });
    await as("root").request(Auth.UserChangePassword, change);
    const { header } = await (await logIn(client, "root")).request(Put, put("a", "secret"));
    await assert.rejects(ann.reached(header!.revision), { code: 14 });
    assert.deepEqual(ann.events(0n), []);
    assert.match(await waiting, /invalid auth token/);
    await bob.reached(header!.revision);
    await (await watch(await logIn(client, "ann", "new"), BigInt(header!.revision))).reached(header!.revision);
  });
}

test("a v2 wait ends with its user's permission, and not with its password", async (t) => {
  const server = await TestServer.start("appliance", ["--enable-v2", "--bcrypt-cost=4"]);
  t.after(() => server.stop());
  const login = (user: string) => ({ Authorization: `Basic ${btoa(`${user}:pw`)}` });
  const admin = async (method: string, path: string, body?: object): Promise<void> => {
    const headers = { ...login("root"), "Content-Type": "application/json" };
    const response = await requestV2(server.endpoint, {
      method,
      path,
      headers,
      ...(body && { body: JSON.stringify(body) }),
    });
    assert.ok(response.status < 300, response.body);
  };
  await admin("PUT", "/v2/auth/users/root", { user: "root", password: "pw" });
  await admin("PUT", "/v2/auth/roles/app", { role: "app", permissions: { kv: { read: ["/k"], write: [] } } });
  for (const user of ["ann", "bob"])
    await admin("PUT", `/v2/auth/users/${user}`, { user, password: "pw", roles: ["app"] });
  const wait = (headers = {}) =>
    openV2(server.endpoint, { method: "GET", path: "/v2/keys/k?wait=true&stream=true", headers });
  const guest = await wait();
  await admin("PUT", "/v2/auth/enable");
  const [ann, bob] = [await wait(login("ann")), await wait(login("bob"))];
  await admin("DELETE", "/v2/auth/roles/guest");
  await admin("DELETE", "/v2/auth/users/bob");
  await admin("PUT", "/v2/auth/users/ann", { user: "ann", password: "new" });
  await admin("PUT", "/v2/keys/k?value=secret");
  assert.equal((await linesUntil(ann, "secret")).length, 1);
  for (const response of [guest, bob]) assert.deepEqual(await linesUntil(response, "secret"), []);
});
