import assert from "node:assert/strict";
import { test } from "node:test";
import { formatProxyField, ProxyContacts, proxyContactsMax } from "./proxy-contacts.ts";

test("a member lists the last contact of each proxy, and ignores other fields", () => {
  let nowMs = 0;
  const contacts = new ProxyContacts({ monotonicMs: () => nowMs });
  contacts.record("web_1 1.0.0", { remoteAddress: "10.0.0.1:4000" });
  nowMs = 100;
  contacts.record(formatProxyField({ name: "web 1", version: "1.1.0", certificateEndMs: 7 }), {
    remoteAddress: "[fd00::1]:4000",
  });
  for (const field of [undefined, "a", "\x1b[2J 1", `${"a".repeat(129)} 1`])
    contacts.record(field, { remoteAddress: "unix" });
  nowMs = 130;
  assert.deepEqual(contacts.list(), [
    { name: "web_1", version: "1.1.0", certificateEndMs: 7, remoteAddress: "[fd00::1]:4000", agoMs: 30 },
  ]);
});

test("beyond the limit, the proxy that has been silent for longest is forgotten", () => {
  const contacts = new ProxyContacts({ monotonicMs: () => 0 });
  for (const n of [...Array(proxyContactsMax).keys(), 0, "new"]) contacts.record(`p${n} 1`, { remoteAddress: "unix" });
  const names = contacts.list().map(({ name }) => name);
  assert.deepEqual([names.length, names[0], ...names.slice(-2)], [proxyContactsMax, "p2", "p0", "pnew"]);
});

test("a machine is cloned while two processes have streams with its certificate, whatever their names", () => {
  const contacts = new ProxyContacts({ monotonicMs: () => 0 });
  const hold = (name: string, host: string, processId: string) =>
    contacts.hold(`${name} 1`, { remoteAddress: processId, processId, proxy: { host, user: undefined } });
  hold("web", "web/1", "a");
  hold("web", "web/1", "a");
  hold("web", "web/2", "b");
  assert.equal(contacts.countCloned(), 0);
  const release = hold("renamed", "web/1", "c");
  assert.deepEqual([contacts.countCloned(), contacts.list().at(-1)!.clones], [1, ["a", "c"]]);
  release();
  assert.equal(contacts.countCloned(), 0);
});
