import assert from "node:assert/strict";
import dns from "node:dns/promises";
import type { LookupFunction } from "node:net";
import { type TestContext, test } from "node:test";
import { setImmediate as settle } from "node:timers/promises";
import { createRememberingLookup, sharedLookup } from "./lookups.ts";
import { lookupHost } from "./resolve.ts";

function fakeResolver(t: TestContext) {
  const queries: { host: string; respond(address: string): void; fail(code: string): void }[] = [];
  t.mock.method(dns, "lookup", (host: string) => {
    const { promise, resolve, reject } = Promise.withResolvers();
    queries.push({ host, respond: (address) => resolve([{ address, family: 4 }]), fail: (code) => reject({ code }) });
    return promise;
  });
  return queries;
}

const resolveWith = (lookup: LookupFunction, host: string) =>
  new Promise((resolve) => lookup(host, {}, (error, address) => resolve(error?.code ?? address)));

test("any number of dials of a silent name occupy the resolver once", async (t) => {
  const queries = fakeResolver(t);
  const silent = Array.from({ length: 100 }, () => resolveWith(sharedLookup, "lost.test"));
  const other = lookupHost("other.test");
  assert.deepEqual(
    queries.map(({ host }) => host),
    ["lost.test", "other.test"],
  );
  queries[1]!.respond("127.0.0.2");
  assert.deepEqual(await other, ["127.0.0.2"]);
  queries[0]!.fail("EAI_AGAIN");
  assert.deepEqual(new Set(await Promise.all(silent)), new Set(["EAI_AGAIN"]));
  const later = resolveWith(sharedLookup, "lost.test");
  queries[2]!.respond("127.0.0.3");
  assert.equal(await later, "127.0.0.3");
});

test("the last address is used only while the resolver is slow or unreachable", async (t) => {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const queries = fakeResolver(t);
  const lookup = createRememberingLookup();
  const dial = (act: (query: (typeof queries)[0]) => void) => {
    const result = resolveWith(lookup, "m1.test");
    act(queries.at(-1)!);
    return result;
  };
  assert.equal(await dial((query) => query.respond("127.0.0.1")), "127.0.0.1");
  assert.equal(await dial((query) => query.respond("127.0.0.2")), "127.0.0.2");
  assert.equal(await dial(() => t.mock.timers.tick(500)), "127.0.0.2");
  assert.equal(await dial(() => {}), "127.0.0.2");
  queries.at(-1)!.respond("127.0.0.3");
  await settle();
  assert.equal(await dial((query) => query.fail("EAI_AGAIN")), "127.0.0.3");
  assert.equal(await dial((query) => query.fail("ENOTFOUND")), "ENOTFOUND");
  assert.equal(await dial((query) => query.fail("EAI_AGAIN")), "EAI_AGAIN");
});
