import assert from "node:assert/strict";
import { test } from "node:test";
import type { ByteText } from "./bytes.ts";
import { type AccessQuery, checkPermission, type Permission, readableRanges } from "./permissions.ts";

function range(key: string, end?: string) {
  return { key: key as ByteText, end: end as ByteText | undefined };
}
function permission(access: Permission["access"], key: string, end?: string): Permission {
  return { access, range: range(key, end) };
}

const roles = [
  { name: "lower", permissions: [permission("readwrite", "/a/", "/a/m")] },
  { name: "upper", permissions: [permission("read", "/a/m", "/a0"), permission("write", "x")] },
  { name: "tail", permissions: [permission("read", "t", "\0")] },
];
const users = [
  { name: "both", roles: ["lower", "upper"] },
  { name: "one", roles: ["lower"] },
  { name: "last", roles: ["tail"] },
  { name: "admin", roles: ["root"] },
];

function check(query: AccessQuery, isAuthEnabled = true) {
  return checkPermission(query, { isAuthEnabled, users, roles });
}

test("the ranges of several roles are combined", () => {
  const response = check({ user: "both", access: "read", range: range("/a/", "/a0") });
  assert.equal(response.kind, "allowed");
  assert.deepEqual(response.kind === "allowed" && response.grants.map(({ role }) => role), ["lower", "upper"]);
});

test("a denial names the first key that no role covers, and the partial grants", () => {
  const response = check({ user: "one", access: "write", range: range("/a/", "/a0") });
  assert.equal(response.kind === "denied" && response.firstDenied, "/a/m");
  assert.equal(response.kind === "denied" && response.grants.length, 1);
  const other = check({ user: "both", access: "write", range: range("/a/z") });
  assert.equal(other.kind === "denied" && other.firstDenied, "/a/z");
});

test("single keys, open ends, root, unknown users and disabled authentication", () => {
  assert.equal(check({ user: "both", access: "write", range: range("x") }).kind, "allowed");
  assert.equal(check({ user: "both", access: "write", range: range("x", "y") }).kind, "denied");
  assert.equal(check({ user: "last", access: "read", range: range("u", "\0") }).kind, "allowed");
  assert.equal(check({ user: "last", access: "read", range: range("a", "\0") }).kind, "denied");
  assert.equal(check({ user: "admin", access: "write", range: range("a") }).kind, "root");
  assert.equal(check({ user: "who", access: "read", range: range("a") }).kind, "unknownUser");
  assert.equal(check({ user: "who", access: "read", range: range("a") }, false).kind, "everybody");
});

test("the readable ranges are those of the user's roles, without nested ones", () => {
  assert.deepEqual(readableRanges([roles[0]!, roles[1]!]), [
    { key: "/a/", end: "/a/m" },
    { key: "/a/m", end: "/a0" },
  ]);
  const inner = { name: "inner", permissions: [permission("read", "/a/b"), permission("read", "k")] };
  assert.deepEqual(readableRanges([inner, roles[0]!]), [
    { key: "/a/", end: "/a/m" },
    { key: "k", end: "k\0" },
  ]);
  assert.equal(readableRanges([{ name: "all", permissions: [permission("read", "\0", "\0")] }]), undefined);
});
