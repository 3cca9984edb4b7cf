// @mixed-versions
import { test } from "node:test";
import { replaceAndRevert } from "../../support/cluster/rolling-replacement.ts";
import { requireUpstream } from "../../support/upstream.ts";

test("an upstream cluster is replaced by the appliance and back, member by member, under load", async (t) => {
  if (requireUpstream(t, "etcd") === undefined) return;
  await replaceAndRevert(t);
});
