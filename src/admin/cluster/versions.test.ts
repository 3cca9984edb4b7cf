import assert from "node:assert/strict";
import { test } from "node:test";
import { validateVersionChange } from "./versions.ts";

test("upstream members upgrade by one minor version, appliances by any, and none below the cluster version", () => {
  const upstream = { from: "3.5.35", cluster: "3.5.0", isAppliance: false };
  assert.equal(validateVersionChange({ ...upstream, to: "3.5.36" }), undefined);
  assert.equal(validateVersionChange({ ...upstream, to: "3.6.16" }), undefined);
  assert.match(validateVersionChange({ ...upstream, to: "3.7.4" })!, /more than one minor.*install 3\.6/);
  assert.equal(validateVersionChange({ ...upstream, isAppliance: true, to: "3.7.4" }), undefined);
  const down = { from: "3.7.4", to: "3.6.16", isAppliance: false };
  assert.match(validateVersionChange({ ...down, cluster: "3.7.0" })!, /downgrade enable 3\.6/);
  assert.equal(validateVersionChange({ ...down, cluster: "3.6.0" }), undefined);
});
