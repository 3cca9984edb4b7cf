import assert from "node:assert/strict";
import { test } from "node:test";
import { fc } from "../../platform/base/testing/fast-check.ts";
import { matchMembers } from "./match-members.ts";
import { AddressBook } from "./same-urls.ts";
import { fakeDeps, memberOf } from "./testing/fake-deps.ts";

const hosts = { a: ["10.0.0.1"], b: ["10.0.0.2"], all: ["10.0.0.1", "10.0.0.2"] };

async function match(
  listed: Readonly<Record<string, string>>,
  existing: Readonly<Record<string, string>>,
): Promise<string> {
  const matched = await matchMembers(
    Object.entries(listed).map(([name, url]) => ({ name, peerUrls: [url] })),
    Object.entries(existing).map(([id, url]) => memberOf(BigInt(id), url)),
    new AddressBook({ ...fakeDeps({ hosts }), retryForMs: 0 }),
  );
  return [...matched].map(([name, { id }]) => `${name}=${id}`).join();
}

test("identical URLs are matched before any host is resolved", async () => {
  const urls = { 1: "http://all:1", 2: "http://b:1" };
  assert.equal(await match({ x: "http://b:1", y: "http://all:1" }, urls), "y=1,x=2");
  assert.equal(await match({ x: "http://10.0.0.1:1", y: "http://10.0.0.2:1" }, urls), "x=1,y=2");
});

test("every listed member is matched once", async () => {
  await assert.rejects(
    match({ x: "http://a:1", y: "http://b:1" }, { 1: "http://a:1", 2: "http://10.0.0.1:1" }),
    /no match found for existing member \(2, \[http:\/\/10\.0\.0\.1:1\]\)/,
  );
});

test("lists with the same URLs match in any order", async () => {
  const ports = fc.uniqueArray(fc.integer({ min: 1, max: 65_535 }), { minLength: 1, maxLength: 7 });
  const shuffled = ports.chain((all) =>
    fc.tuple(fc.constant(all), fc.shuffledSubarray(all, { minLength: all.length })),
  );
  await fc.assert(
    fc.property(shuffled, async ([appliance, theirs]) => {
      const listed = Object.fromEntries(appliance.map((port) => [`m${port}`, `http://a:${port}`]));
      const existing = Object.fromEntries(theirs.map((port) => [port, `http://a:${port}`]));
      const pairs = (await match(listed, existing)).split(",");
      assert.deepEqual(pairs.sort(), appliance.map((port) => `m${port}=${port}`).sort());
    }),
  );
});
