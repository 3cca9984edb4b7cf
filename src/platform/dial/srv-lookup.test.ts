import assert from "node:assert/strict";
import { test } from "node:test";
import { listSearchNames, lookupSrv } from "./srv-lookup.ts";

const name = "_etcd._tcp.db";
const list = (resolvConf: string, hostname = "m1", wanted = name) => listSearchNames(wanted, { resolvConf, hostname });

test("a name with fewer dots than ndots is tried in the search domains first", () => {
  const pod = "nameserver 10.96.0.10\nsearch ns.svc.test svc.test.\noptions timeout:1 ndots:5\n";
  assert.deepEqual(list(pod), [`${name}.ns.svc.test`, `${name}.svc.test`, name]);
  assert.deepEqual(list("search a.test\noptions ndots:2"), [name, `${name}.a.test`]);
  assert.deepEqual(list(pod, "m1", `${name}.`), [`${name}.`]);
});

test("the last search or domain line counts, and without one the domain of the host", () => {
  assert.deepEqual(list("search a.test\r\n#search b.test\r\ndomain c.test\r\n"), [name, `${name}.c.test`]);
  assert.deepEqual(list("search .", "m1.site.test"), [name, `${name}.site.test`]);
  assert.deepEqual(list(""), [name]);
});

test("if no name has records, the error is that of the given name", async () => {
  const resolver = { resolveSrv: (queried: string) => Promise.reject(new Error(queried)) };
  await assert.rejects(lookupSrv(name, resolver), { message: name });
});
