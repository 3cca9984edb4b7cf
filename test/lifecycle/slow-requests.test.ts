import assert from "node:assert/strict";
import { test } from "node:test";
import { withClientAddress } from "../../src/proxy/reverse/calls/headers.ts";
import { hangTimeout } from "../support/hosts/host.ts";
import { Site } from "./site.ts";

test("the entry of a slow request names the user, the proxy, its client and the keys, but no value", async (t) => {
  const site = await Site.create(t, { size: 1, initFlags: ["ETCD_WARNING_UNARY_REQUEST_DURATION=1ns"] });
  const { log } = site.members[0]!;
  const url = `http://127.0.0.1:${site.proxy.ports.client}`;
  const findEntry = async (method: string) => {
    const pattern = new RegExp(`.*"request stats".*KV/${method}".*`);
    assert.ok(await log.shows(pattern, { ...hangTimeout, from: 0 }), log.tail);
    return JSON.parse(pattern.exec(log.text)![0]);
  };

  await site.proxy.ctl("--endpoints", url, "--user", "app:secret", "del", "app/", "--prefix");
  const { user, keys, proxy } = await findEntry("DeleteRange");
  assert.deepEqual([user, keys, proxy.split("/")[0]], ["app", ["prefix app/"], "p1"]);

  const body = JSON.stringify({ key: btoa("app/a"), value: btoa("hidden") });
  await (await fetch(`${url}/v3/kv/put`, { method: "POST", headers: { "user-agent": "Patroni" }, body })).text();
  const entry = await findEntry("Put");
  assert.deepEqual([entry.client, entry["user agent"], entry.keys], ["127.0.0.1", "Patroni", ["key app/a"]]);
  assert.doesNotMatch(log.text, /hidden|secret/);
});

test("a gRPC call carries the address of a client on another machine", () => {
  assert.deepEqual(withClientAddress([], "[::ffff:10.0.0.7]:4711"), [["x-forwarded-for", "10.0.0.7"]]);
  for (const local of ["127.0.0.1:4711", "[::1]:4711", ""]) assert.deepEqual(withClientAddress([], local), []);
});
