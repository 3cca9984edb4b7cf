// Goal: many abandoned logins do not block later clients. Each checked
// password of the v3 API leaves an entry in the log, which shows how many were checked.
import assert from "node:assert/strict";
import { test } from "node:test";
import { etcdserverpb, services } from "../../../src/wire/protobuf/index.ts";
import { TestServer } from "../../support/server.ts";
import { logIn, startUsers } from "./support/users.ts";

const { Authenticate } = services["etcdserverpb.Auth"];
const { Status } = services["etcdserverpb.Maintenance"];
const crowd = 500;

test("the passwords of clients that have timed out are not checked", async (t) => {
  const server = await TestServer.start("appliance", ["--bcrypt-cost", "8"]);
  t.after(() => server.stop());
  const { client, as } = await startUsers(server.endpoint, {});
  t.after(() => client.close());
  const logEnd = async () => Number((await as("root").request(Status, Status.request.create())).raftIndex);
  const before = await logEnd();
  const request = etcdserverpb.AuthenticateRequest.create({ name: "root", password: "root" });
  const attempt = () => client.call(Authenticate, request, { withinMs: 1_000 });
  await Promise.all(Array.from({ length: crowd }, attempt));
  await logIn(client, "root");
  const checked = (await logEnd()) - before;
  assert.ok(checked < crowd / 2, `${checked} of ${crowd} passwords were checked`);
});
