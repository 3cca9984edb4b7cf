import assert from "node:assert/strict";
import { test } from "node:test";
import { findMaintainer } from "./identity.ts";

test("the maintainer comes from DEBFULLNAME and DEBEMAIL, and by default has a reserved domain", () => {
  assert.equal(findMaintainer({}), "etcd-appliance <maintainer@unset.invalid>");
  assert.equal(findMaintainer({ DEBFULLNAME: "Ann Lee", DEBEMAIL: "ann@example.com" }), "Ann Lee <ann@example.com>");
  assert.equal(findMaintainer({ DEBEMAIL: "Ann Lee <ann@example.com>" }), "Ann Lee <ann@example.com>");
});

test("a maintainer that would break the package's metadata is rejected", () => {
  assert.throws(() => findMaintainer({ DEBEMAIL: "ann" }), /set DEBFULLNAME to a name and DEBEMAIL to an address/);
  assert.throws(() => findMaintainer({ DEBFULLNAME: "Ann\nSection: x" }), /Cannot use/);
});
