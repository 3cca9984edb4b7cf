import assert from "node:assert/strict";
import { test } from "node:test";
import { findHostUser, formatHostUserSan } from "./proxy-identity.ts";

test("a host user survives as a lower-case DNS name, and counts only as the single SAN", () => {
  for (const user of ["app", "My-app_1", "a-2d", "a.b, DNS:c", "数据库", "a".repeat(58)]) {
    assert.equal(findHostUser([formatHostUserSan(user).toLowerCase()]), user);
  }
  for (const user of ["", "a".repeat(59)]) assert.equal(findHostUser([formatHostUserSan(user)]), undefined);
  assert.equal(findHostUser([formatHostUserSan("app"), "10.0.0.1"]), undefined);
});
