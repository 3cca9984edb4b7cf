import assert from "node:assert/strict";
import { test } from "node:test";
import { chooseUnit } from "./etcd-units.ts";

const unit = (name: string, isInUse: boolean, state: "upstream" | "member" | "empty" = "upstream") => ({
  name,
  isInUse,
  data: { path: "/data", state },
});

test("a conversion means the unit that is in use, also once it is converted", () => {
  assert.equal(chooseUnit([unit("etcd", false, "empty")]), "etcd");
  assert.equal(chooseUnit([unit("etcd", false)]), "etcd");
  assert.equal(chooseUnit([unit("etcd", true), unit("other", true)]), "etcd");
  assert.equal(chooseUnit([unit("etcd", false), unit("other", true)]), "other");
  assert.equal(chooseUnit([unit("etcd", false), unit("other", true, "member")]), "other");
  assert.equal(chooseUnit([unit("etcd", true, "empty"), unit("other", false)]), "other");
});

test("it does not guess among several units", () => {
  assert.throws(() => chooseUnit([unit("etcd", false), unit("a", true), unit("b", true)]), /a.service, --file b/);
  assert.throws(() => chooseUnit([unit("etcd", false), unit("a", false)]), /--file etcd.service, --file a.service/);
});
