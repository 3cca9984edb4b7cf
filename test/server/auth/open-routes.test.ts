// @reads SECURITY.md
import assert from "node:assert/strict";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { type EndpointSource, openRoutes } from "../../../src/server/api/http/client-endpoints.ts";
import { etcdserverpb, type MethodDescriptor, services, v3electionpb } from "../../../src/wire/protobuf/index.ts";
import { EtcdClient } from "../../support/etcd-client.ts";
import { TestServer } from "../../support/server.ts";

const { UserAdd, UserGrantRole, AuthEnable } = services["etcdserverpb.Auth"];
const { LeaseGrant } = services["etcdserverpb.Lease"];
const key = Buffer.from("k");
const leader = { name: key, key, rev: 1n, lease: 1n };

/** Enough for a request to pass validation, by service. The lease has no keys. */
const fields: Record<string, object> = {
  KV: { key },
  Watch: { createRequest: etcdserverpb.WatchCreateRequest.create({ key }) },
  Lease: { id: 1n },
  Auth: { name: "root" },
  Lock: { name: key, key, lease: 1n },
  Election: { name: key, leader: v3electionpb.LeaderKey.create(leader), lease: 1n },
};

test("SECURITY.md lists exactly the paths and methods that need no user", async (t) => {
  const server = await TestServer.start("appliance", ["--bcrypt-cost=4"]);
  const client = new EtcdClient(server.endpoint);
  t.after(() => {
    client.close();
    return server.stop();
  });
  await client.request(LeaseGrant, LeaseGrant.request.create({ id: 1n, ttl: 600n }));
  await client.request(UserAdd, UserAdd.request.create({ name: "root", password: "x" }));
  await client.request(UserGrantRole, UserGrantRole.request.create({ user: "root", role: "root" }));
  await client.request(AuthEnable, AuthEnable.request.create());
  const open = Object.keys(openRoutes({} as EndpointSource));
  for (const [path, methods] of Object.entries(services)) {
    const service = path.split(".").at(-1)!;
    for (const method of Object.values(methods) as MethodDescriptor<object, object>[]) {
      const request = method.request.create(fields[service]);
      const stream = client.stream(method).end(request);
      const outcome = await once(stream, "data").then(([response]) => response.cancelReason ?? "", String);
      stream.on("error", () => {}).cancel();
      if (!/user name is empty|permission denied/.test(outcome)) open.push(`${service}.${method.name}`);
    }
  }
  const page = readFileSync(new URL("../../../SECURITY.md", import.meta.url), "utf8");
  const rows = page.split("| Route | Exposes |")[1]!.split("\n\n")[0]!;
  assert.deepEqual([...rows.matchAll(/`(.+?)`/g)].map(([, route]) => route).sort(), open.sort());
});
