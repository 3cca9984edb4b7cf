// Goal: a request beyond a limit fails with the name of the limit, other users are not affected, and changes of the
// file take effect. Method: two users send requests while the limits file is changed, and then made invalid.
import assert from "node:assert/strict";
import { rename, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { etcdserverpb, services } from "../../../src/wire/protobuf/index.ts";
import { TestServer } from "../../support/server.ts";
import { temporaryDirectory } from "../../support/temporary-directory.ts";
import { startUsers, type UserClient } from "./support/users.ts";

const { LeaseGrantRequest, PutRequest, WatchCreateRequest, WatchRequest } = etcdserverpb;
const { Put } = services["etcdserverpb.KV"];
const { LeaseGrant } = services["etcdserverpb.Lease"];
const { Watch } = services["etcdserverpb.Watch"];

test("users have the limits in the file, also after it changes; an invalid file changes nothing", async (t) => {
  const file = join(await temporaryDirectory(t), "limits.yml");
  const replace = async (text: string) => {
    await writeFile(`${file}.new`, text);
    await rename(`${file}.new`, file);
  };
  await replace("users:\n  ann:\n    prefixes:\n      a/: { keys: 2 }\n");
  const server = await TestServer.start("appliance", ["--limits-file", file]);
  t.after(() => server.stop());
  const everything = [{ kind: "READWRITE", key: "\0", end: "\0" }] as const;
  const { client, as } = await startUsers(server.endpoint, { ann: everything, bob: everything });
  t.after(() => client.close());
  const put = (user: UserClient, key: string) =>
    user.try(Put, PutRequest.create({ key: Buffer.from(key), value: Buffer.from("value") }));
  const [ann, bob] = [as("ann"), as("bob")];

  assert.equal(await put(ann, "a/1"), "allowed");
  assert.equal(await put(ann, "a/2"), "allowed");
  const refused = '8 etcdserver: limit of user "ann" exceeded: ';
  assert.equal(await put(ann, "a/3"), `${refused}keys below "a/", at most 2`);
  assert.equal(await put(ann, "a/1"), "allowed");
  assert.equal(await put(bob, "a/3"), "allowed");

  await replace("users:\n  ann:\n    requests-per-second: 1\n");
  const isSlowed = async () => (await put(ann, "a/4")) === `${refused}requests-per-second, at most 1`;
  while (!(await isSlowed()));
  assert.equal(await ann.try(LeaseGrant, LeaseGrantRequest.create({ ttl: 100n })), "allowed");
  assert.equal(await put(bob, "a/4"), "allowed");
  const createRequest = WatchCreateRequest.create({ key: Buffer.from("a") });
  const rejectionOfWatch = async () => {
    const watch = await ann.exchange(Watch, WatchRequest.create({ createRequest }));
    return watch.kind === "answered" ? watch.response.cancelReason : assert.fail("no response");
  };
  let reason = "";
  while (reason === "") reason = await rejectionOfWatch();
  assert.match(reason, /^rpc error: code = ResourceExhausted desc = .*requests-per-second/);

  await replace("users:\n  ann:\n    requests: 5\n");
  const reloadError = /cannot use the new limits file.*limits\.yml:3: .*requests.*; expected one of/;
  while (!reloadError.test(server.logTail)) await put(bob, "a/4");
  while (!(await isSlowed()));
});
