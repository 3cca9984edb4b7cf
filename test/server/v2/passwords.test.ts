// Goal: every v2 request carries its password, and a flood of them neither fills the memory nor outlasts its clients.
import assert from "node:assert/strict";
import { test } from "node:test";
import { eventually } from "../../support/cluster/eventually.ts";
import { TestServer } from "../../support/server.ts";
import { requestV2 } from "./v2-client.ts";

/** More than the queue of password checks holds. */
const crowd = 1_500;
const headers = { Authorization: `Basic ${btoa("root:secret")}` };

test("excess password checks are rejected, and those of clients that leave are dropped", async (t) => {
  const server = await TestServer.start("appliance", ["--enable-v2", "--bcrypt-cost=10"]);
  t.after(() => server.stop());
  const { endpoint } = server;
  await requestV2(endpoint, {
    method: "PUT",
    path: "/v2/auth/users/root",
    headers: { "Content-Type": "application/json" },
    body: '{"user":"root","password":"secret"}',
  });
  assert.equal((await requestV2(endpoint, { method: "PUT", path: "/v2/auth/enable" })).status, 200);
  const path = "/v2/auth/users";
  const clients = Array.from({ length: crowd }, () => new AbortController());
  const rejection = await Promise.any(
    clients.map(async ({ signal }) => {
      const response = await fetch(`http://${endpoint}${path}`, { headers, signal });
      assert.equal(response.status, 503);
      return response.json();
    }),
  );
  assert.deepEqual(rejection, { message: "etcdserver: too many requests" });
  for (const client of clients) client.abort();
  // To check them all would take a minute, and this request would time out.
  await eventually("root is served", async () => {
    return (await requestV2(endpoint, { method: "GET", path, headers })).status === 200;
  });
});
