import assert from "node:assert/strict";
import { test } from "node:test";
import { findUnitName, listInstanceVariables } from "./service.ts";

test("a settings file belongs to the unit that reads it", () => {
  assert.equal(findUnitName("/etc/etcd/etcd.conf"), "etcd");
  assert.equal(findUnitName("/etc/default/etcd"), "etcd");
  assert.equal(findUnitName("/etc/etcd/m1.conf"), "etcd@m1");
  assert.equal(findUnitName("/etc/etcd/m1.yaml"), undefined);
  assert.equal(findUnitName("/srv/m1.conf"), undefined);
});

test("an instance has a name and a data directory even if its file sets neither", () => {
  assert.deepEqual(listInstanceVariables("/etc/etcd/m1.conf"), { ETCD_NAME: "m1", ETCD_DATA_DIR: "/var/lib/etcd/m1" });
  for (const file of ["/etc/etcd/etcd.conf", "/srv/m1.conf"]) assert.deepEqual(listInstanceVariables(file), {});
});
