import assert from "node:assert/strict";
import { test } from "node:test";
import { findLeftoverSyntax } from "./leftovers.ts";
import { rejectionIn, runIn } from "./testing/resolve-in-test.ts";

const urls = "http://127.0.0.1:2380";

test("leftover syntax in a rejected value is reported", async () => {
  const cases: [Record<string, string>, RegExp][] = [
    [{ ETCD_ADVERTISE_CLIENT_URLS: `"${urls}"` }, /the quotes are part of the value here/],
    [{ ETCD_INITIAL_CLUSTER: `\u201cdefault=${urls}\u201d` }, /the typographic quotes are part/],
    [{ ETCD_SNAPSHOT_COUNT: "5000 # entries" }, /the comment is part of the value here/],
    [{ ETCD_LISTEN_PEER_URLS: "http://$IP:2380" }, /variable references are not expanded/],
    [{ ETCD_LISTEN_PEER_URLS: "http://{{ ip }}:2380" }, /the placeholder was not filled in/],
    [{ ETCD_PRE_VOTE: "true\r" }, /an invisible character/],
  ];
  for (const [env, message] of cases) assert.match((await rejectionIn({ env })).message, message);
});

test("in free text, which may be intended, they only cause a warning", async () => {
  const { settings, warnings } = await runIn({ env: { ETCD_DATA_DIR: '"/srv/etcd"' } });
  assert.equal(settings.dataDir, '"/srv/etcd"');
  assert.deepEqual(warnings, [
    {
      message: "the quotes are part of the value here: remove them",
      fields: { setting: "data-dir", given: '"/srv/etcd"', from: "environment ETCD_DATA_DIR" },
    },
  ]);
});

test("ordinary values cause no hint", () => {
  const usual = [urls, "m1", "/srv/a b", "", "simple", '{"maxsize": 100}', "C#", "a$", "it's"];
  for (const value of usual) assert.equal(findLeftoverSyntax(value), undefined, value);
});
