import assert from "node:assert/strict";
import { test } from "node:test";
import { joinCluster } from "./join-cluster.ts";

test("a pod that cannot list the members says why it starts a new cluster", async (t) => {
  const caller = { unary: () => Promise.reject(new Error("authentication failed")) };
  const warn = t.mock.fn();
  const own = { name: "etcd-1", initialAdvertisePeerUrls: [] };
  assert.equal(await joinCluster(caller, own, { warn }), undefined);
  assert.match(warn.mock.calls[0]!.arguments[1].error, /authentication failed/);
});
