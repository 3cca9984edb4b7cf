import assert from "node:assert/strict";
import { test } from "node:test";
import { versionMistake } from "./versions.ts";

test("upstream members rise by one minor version, appliances by any, and nobody falls below the cluster", () => {
  const upstream = { from: "3.5.35", cluster: "3.5.0", isAppliance: false };
  assert.equal(versionMistake({ ...upstream, to: "3.5.36" }), undefined);
  assert.equal(versionMistake({ ...upstream, to: "3.6.16" }), undefined);
  assert.match(versionMistake({ ...upstream, to: "3.7.4" })!, /more than one minor.*install 3\.6/);
  assert.equal(versionMistake({ ...upstream, isAppliance: true, to: "3.7.4" }), undefined);
  const down = { from: "3.7.4", to: "3.6.16", isAppliance: false };
  assert.match(versionMistake({ ...down, cluster: "3.7.0" })!, /downgrade enable 3\.6/);
  assert.equal(versionMistake({ ...down, cluster: "3.6.0" }), undefined);
});
