import assert from "node:assert/strict";
import { test } from "node:test";
import { authpb, etcdserverpb } from "../../wire/protobuf/index.ts";
import type { Backend } from "../backend/index.ts";
import { createMemoryBackend } from "../backend/testing/memory-backend.ts";
import { type AuthStore, anonymous, loadAuthStore, type RequiredPermission } from "./auth-store.ts";

const { Permission, PermissionType, UserAddOptions } = authpb;
const { AuthRoleGrantPermissionRequest, AuthUserAddRequest } = etcdserverpb;
const { READ, WRITE, READWRITE } = PermissionType;

async function start(backend?: Backend) {
  const kept = backend ?? (await createMemoryBackend());
  return { backend: kept, auth: await loadAuthStore(kept, { yield: () => Promise.resolve() }) };
}

function addUser(auth: AuthStore, name: string, ...roles: readonly string[]): void {
  auth.addUser(AuthUserAddRequest.create({ name, hashedPassword: "aGFzaA==" }));
  for (const role of roles) auth.grantRole({ user: name, role });
}

function deleteRole(auth: AuthStore, role: string): void {
  const steps = auth.deleteRole({ role });
  while (!steps.next().done);
}

function grant(
  auth: AuthStore,
  name: string,
  [permType, key, rangeEnd = ""]: readonly [authpb.PermissionType, string, string?],
): void {
  const perm = Permission.create({ permType, key: Buffer.from(key), rangeEnd: Buffer.from(rangeEnd) });
  auth.grantPermission(AuthRoleGrantPermissionRequest.create({ name, perm }));
}

/** Authentication is enabled; `ann` may read a to c, and write b. */
async function startEnabled() {
  const deps = await start();
  const { auth } = deps;
  auth.addRole({ name: "reader" });
  grant(auth, "reader", [READ, "a", "b"]);
  grant(auth, "reader", [READWRITE, "b"]);
  grant(auth, "reader", [READ, "b\0", "d"]);
  addUser(auth, "ann", "reader");
  addUser(auth, "root", "root");
  auth.enable();
  const rejection = (user: string, permission: RequiredPermission) =>
    auth.findRejection({ user, revision: auth.revision }, permission);
  return { ...deps, findRejection: rejection };
}

const refused = (kind: string) => ({ name: "EtcdError", kind });

test("while authentication is disabled, every request is allowed", async () => {
  const { auth } = await start();
  assert.equal(auth.findRejection(anonymous, { to: "administer" }), undefined);
  assert.equal(auth.findRejection(anonymous, { to: "write", key: "a", end: "" }), undefined);
});

test("enabling requires a user root with the role root, which need not be stored", async () => {
  const { auth } = await start();
  assert.throws(() => auth.enable(), refused("RootUserNotExist"));
  addUser(auth, "root");
  assert.throws(() => auth.enable(), refused("RootRoleNotExist"));
  auth.grantRole({ user: "root", role: "root" });
  const before = auth.revision;
  auth.enable();
  auth.enable();
  assert.deepEqual([auth.isEnabled, auth.revision], [true, before]);
  auth.disable();
  auth.disable();
  assert.deepEqual([auth.isEnabled, auth.revision], [false, before + 1]);
});

test("permissions for adjacent ranges are merged", async () => {
  const { findRejection: rejection } = await startEnabled();
  assert.equal(rejection("ann", { to: "read", key: "a", end: "d" }), undefined);
  assert.equal(rejection("ann", { to: "write", key: "b", end: "" }), undefined);
  const denied = "PermissionDenied";
  assert.equal(rejection("ann", { to: "read", key: "a", end: "e" }), denied);
  assert.equal(rejection("ann", { to: "read", key: "a", end: "\0" }), denied);
  assert.equal(rejection("ann", { to: "write", key: "a", end: "" }), denied);
  assert.equal(rejection("bob", { to: "read", key: "a", end: "" }), denied);
  assert.equal(rejection("root", { to: "write", key: "\0", end: "\0" }), undefined);
});

test("requests without a user are rejected, and so are those of users who logged in before a change", async () => {
  const { auth } = await startEnabled();
  const key = { to: "read", key: "a", end: "" } as const;
  assert.equal(auth.findRejection(anonymous, key), "UserEmpty");
  assert.equal(auth.findRejection(anonymous, { to: "enter" }), "UserEmpty");
  assert.equal(auth.findRejection(anonymous, { to: "administer" }), "UserEmpty");
  for (const user of ["ann", "root"]) {
    const early = { user, revision: auth.revision - 1 };
    assert.equal(auth.findRejection(early, key), "AuthOldRevision");
    assert.equal(auth.findRejection(early, { to: "enter" }), undefined);
  }
});

test("admin operations require root, and others get the specific error", async () => {
  const { findRejection: rejection } = await startEnabled();
  assert.equal(rejection("root", { to: "administer" }), undefined);
  assert.equal(rejection("ann", { to: "administer" }), "PermissionDenied");
  assert.equal(rejection("bob", { to: "administer" }), "UserNotFound");
});

test("users can get themselves and their roles, and root can get all", async () => {
  const { findRejection: rejection } = await startEnabled();
  assert.equal(rejection("ann", { to: "see user", name: "ann" }), undefined);
  assert.equal(rejection("ann", { to: "see user", name: "root" }), "PermissionDenied");
  assert.equal(rejection("ann", { to: "see role", name: "reader" }), undefined);
  assert.equal(rejection("ann", { to: "see role", name: "root" }), "PermissionDenied");
  assert.equal(rejection("root", { to: "see user", name: "ann" }), undefined);
  assert.equal(rejection("root", { to: "see role", name: "reader" }), undefined);
});

test("users may manage a lease if they may write all of its keys", async () => {
  const { findRejection: rejection } = await startEnabled();
  const writing = (...keys: string[]) =>
    ({ to: "write all", keys: { from: (key: string) => keys.find((one) => one >= key) } }) as const;
  assert.equal(rejection("ann", writing("b")), undefined);
  assert.equal(rejection("ann", writing("a", "b")), "PermissionDenied");
  assert.equal(rejection("ann", writing()), undefined);
  assert.equal(rejection("root", writing("b", "z")), undefined);
});

test("while authentication is enabled, root cannot lose its role or be deleted", async () => {
  const { auth } = await startEnabled();
  auth.addRole({ name: "root" });
  const revoke = { name: "root", role: "root" };
  assert.throws(() => auth.deleteUser(revoke), refused("InvalidAuthMgmt"));
  assert.throws(() => auth.revokeRole(revoke), refused("InvalidAuthMgmt"));
  assert.throws(() => deleteRole(auth, revoke.role), refused("InvalidAuthMgmt"));
  auth.disable();
  deleteRole(auth, revoke.role);
  assert.throws(() => auth.revokeRole(revoke), refused("RoleNotGranted"));
  auth.deleteUser(revoke);
});

test("a change increases the revision by one, and one without effect does not", async () => {
  const { auth } = await start();
  assert.equal(auth.revision, 1);
  auth.addRole({ name: "b" });
  auth.addRole({ name: "a" });
  addUser(auth, "ann", "b", "a", "root", "b");
  assert.equal(auth.revision, 7);
  assert.deepEqual(auth.rolesOf("ann"), ["a", "b", "root"]);
  deleteRole(auth, "b");
  assert.deepEqual([auth.rolesOf("ann"), auth.revision], [["a", "root"], 8]);
});

test("duplicate, unknown and empty names are rejected", async () => {
  const { auth } = await start();
  const none = { name: "", role: "", user: "" };
  assert.throws(() => auth.addRole(none), refused("RoleEmpty"));
  assert.throws(() => addUser(auth, ""), refused("UserEmpty"));
  addUser(auth, "ann");
  assert.throws(() => addUser(auth, "ann"), refused("UserAlreadyExist"));
  assert.throws(() => auth.grantRole({ ...none, user: "ann" }), refused("RoleNotFound"));
  assert.throws(() => auth.grantRole(none), refused("UserNotFound"));
  assert.throws(() => auth.rolesOf(""), refused("UserNotFound"));
  assert.throws(() => auth.permissionsOf(""), refused("RoleNotFound"));
  auth.addRole({ ...none, name: "r" });
  assert.throws(() => auth.addRole({ ...none, name: "r" }), refused("RoleAlreadyExist"));
  assert.throws(() => grant(auth, "r", [READ, "b", "a"]), refused("InvalidAuthMgmt"));
  assert.throws(
    () => auth.grantPermission(AuthRoleGrantPermissionRequest.create({ name: "r" })),
    refused("PermissionNotGiven"),
  );
});

test("permissions are sorted by key, one for each range", async () => {
  const { auth } = await start();
  auth.addRole({ name: "r" });
  grant(auth, "r", [READ, "b"]);
  grant(auth, "r", [WRITE, "a", "c"]);
  grant(auth, "r", [READWRITE, "b"]);
  const shown = auth.permissionsOf("r").map(({ permType, key, rangeEnd }) => [permType, `${key}`, `${rangeEnd}`]);
  assert.deepEqual(shown, [
    [WRITE, "a", "c"],
    [READWRITE, "b", ""],
  ]);
  const key = Buffer.from("a");
  const revoke = { role: "r", key, rangeEnd: Buffer.alloc(0) };
  assert.throws(() => auth.revokePermission(revoke), refused("PermissionNotGranted"));
  auth.revokePermission({ ...revoke, rangeEnd: Buffer.from("c") });
  assert.equal(auth.permissionsOf("r").length, 1);
});

test("a user has the given password hash, or none if only certificates are used", async () => {
  const { auth } = await start();
  addUser(auth, "ann");
  assert.equal(auth.passwordHash("ann"), "hash");
  assert.equal(auth.passwordHash("bob"), undefined);
  const options = UserAddOptions.create({ noPassword: true });
  auth.addUser(AuthUserAddRequest.create({ name: "cert", options, hashedPassword: "aGFzaA==" }));
  assert.deepEqual([auth.passwordHash("cert"), auth.hasNoPassword("cert")], [undefined, true]);
  const change = { name: "ann", password: "", hashedPassword: "no hash" };
  assert.throws(() => auth.changePassword(change), refused("NoPasswordUser"));
  auth.changePassword({ ...change, hashedPassword: "bmV3" });
  assert.equal(auth.passwordHash("ann"), "new");
});

test("users, roles and revision survive a restart", async () => {
  const { auth, backend } = await startEnabled();
  const { auth: after } = await start(backend);
  assert.deepEqual([after.isEnabled, after.revision], [true, auth.revision]);
  assert.deepEqual(after.userNames(), ["ann", "root"]);
  assert.deepEqual(after.roleNames(), ["reader"]);
  const identity = { user: "ann", revision: after.revision };
  assert.equal(after.findRejection(identity, { to: "read", key: "a", end: "d" }), undefined);
  assert.equal(after.findRejection(identity, { to: "read", key: "d", end: "" }), "PermissionDenied");
});

test("a role with very many permissions is changed, checked and stored like others", async () => {
  const { auth, backend } = await start();
  addUser(auth, "root", "root");
  auth.addRole({ name: "large" });
  auth.addRole({ name: "small" });
  addUser(auth, "ann", "large", "small");
  const count = 3_000;
  const keyOf = (n: number) => `k${String(n).padStart(6, "0")}`;
  // Inserted out of order: 7 and the count are coprime.
  for (let n = 0; n < count; n++) {
    const at = (7 * n) % count;
    // Adjacent ranges, except for the last thousand.
    grant(auth, "large", [READ, keyOf(at), at < 2_000 ? keyOf(at + 1) : ""]);
  }
  grant(auth, "small", [READ, keyOf(2_000), keyOf(2_500)]);
  grant(auth, "large", [READWRITE, keyOf(7), keyOf(8)]);
  auth.enable();
  const { auth: after } = await start(backend);
  for (const store of [auth, after]) {
    const may = (to: "read" | "write", key: string, end = ""): boolean =>
      store.findRejection({ user: "ann", revision: store.revision }, { to, key, end }) === undefined;
    const keys = store.permissionsOf("large").map(({ key }) => String(key));
    assert.deepEqual(
      keys,
      Array.from({ length: count }, (_, n) => keyOf(n)),
    );
    assert.ok(may("read", keyOf(0), keyOf(2_500)), "ranges of two roles");
    assert.ok(!may("read", keyOf(0), keyOf(2_501)), "keys have gaps in between");
    assert.ok(may("read", keyOf(2_999)) && !may("read", keyOf(3_000)) && !may("read", "a"));
    assert.ok(may("write", keyOf(7)) && !may("write", keyOf(8)) && !may("write", keyOf(6)));
  }
  for (let n = 0; n < 2_000; n += 2) {
    const range = { key: Buffer.from(keyOf(n)), rangeEnd: Buffer.from(keyOf(n + 1)) };
    after.revokePermission({ role: "large", ...range });
    assert.throws(() => after.revokePermission({ role: "large", ...range }), refused("PermissionNotGranted"));
  }
  assert.equal(after.permissionsOf("large").length, 2_000);
  const identity = { user: "ann", revision: after.revision };
  assert.equal(after.findRejection(identity, { to: "read", key: keyOf(1), end: "" }), undefined);
  assert.equal(after.findRejection(identity, { to: "read", key: keyOf(2), end: "" }), "PermissionDenied");
});

test("while a role is being removed from very many users, no user has it", async () => {
  const { auth, backend } = await start();
  auth.addRole({ name: "all" });
  const users = Array.from({ length: 2_500 }, (_, n) => `user ${n}`);
  for (const name of users) addUser(auth, name, "all");
  const { revision } = auth;
  let steps = 0;
  for (const _ of auth.deleteRole({ role: "all" })) {
    steps++;
    assert.deepEqual([auth.roleNames(), auth.revision], [[], revision + 1]);
    assert.ok(users.every((name) => auth.rolesOf(name).length === 0));
  }
  assert.equal(steps, 2);
  const { auth: after } = await start(backend);
  assert.ok(users.every((name) => after.rolesOf(name).length === 0));
});
