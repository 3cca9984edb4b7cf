import assert from "node:assert/strict";
import { test } from "node:test";
import { findUnitName } from "./service.ts";

test("a settings file belongs to the unit that reads it", () => {
  assert.equal(findUnitName("/etc/etcd/etcd.conf"), "etcd");
  assert.equal(findUnitName("/etc/default/etcd"), "etcd");
  assert.equal(findUnitName("/etc/etcd/m1.conf"), "etcd@m1");
  assert.equal(findUnitName("/etc/etcd/m1.yaml"), undefined);
  assert.equal(findUnitName("/srv/m1.conf"), undefined);
});
