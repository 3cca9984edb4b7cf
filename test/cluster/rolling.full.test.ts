// @mixed-versions
import { test } from "node:test";
import { requireOfficial } from "../official.ts";
import { replaceAndRevert } from "./support/rolling-replacement.ts";

test("an upstream cluster is replaced by the appliance and back, member by member, under load", async (t) => {
  if (requireOfficial(t, "etcd") === undefined) return;
  await replaceAndRevert(t);
});
