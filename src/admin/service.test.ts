import assert from "node:assert/strict";
import { test } from "node:test";
import { serviceOf } from "./service.ts";

test("a settings file belongs to the unit that reads it", () => {
  assert.equal(serviceOf("/etc/etcd/etcd.conf"), "etcd");
  assert.equal(serviceOf("/etc/default/etcd"), "etcd");
  assert.equal(serviceOf("/etc/etcd/m1.conf"), "etcd@m1");
  assert.equal(serviceOf("/etc/etcd/m1.yaml"), undefined);
  assert.equal(serviceOf("/srv/m1.conf"), undefined);
});
