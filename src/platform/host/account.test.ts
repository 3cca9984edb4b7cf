import assert from "node:assert/strict";
import { chmod, mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { findAccessError } from "./access.ts";
import { findAccount, hasPermission } from "./account.ts";

const root = { name: "root", uid: 0, gids: [0] };

test("file access is checked by owner, group and other bits", () => {
  const etcd = { name: "user etcd", uid: 900, gids: [900, 50] };
  assert.ok(hasPermission(etcd, { uid: 900, gid: 0, mode: 0o400 }, "read"));
  assert.ok(!hasPermission(etcd, { uid: 900, gid: 900, mode: 0o077 }, "read"));
  assert.ok(hasPermission(etcd, { uid: 0, gid: 50, mode: 0o640 }, "read"));
  assert.ok(!hasPermission(etcd, { uid: 0, gid: 50, mode: 0o640 }, "write"));
  assert.ok(!hasPermission(etcd, { uid: 0, gid: 0, mode: 0o600 }, "read"));
  assert.ok(hasPermission(root, { uid: 900, gid: 900, mode: 0 }, "write"));
});

test("the service's account is found with its groups", () => {
  const passwd = "root:x:0:0::/root:/bin/sh\netcd:x:990:991:etcd:/var/lib/etcd:/sbin/nologin\n";
  const group = "ssl-cert:x:110:postgres,etcd\netcd:x:991:\n";
  const account = { name: "user etcd", uid: 990, gids: [991, 110], home: "/var/lib/etcd" };
  assert.deepEqual(findAccount("etcd", { passwd, group }), account);
  assert.equal(findAccount("etcdd", { passwd, group }), undefined);
});

test("a file below a directory without search permission is inaccessible", async (t) => {
  const path = await mkdtemp(join(tmpdir(), "account-"));
  t.after(() => rm(path, { recursive: true, force: true }));
  await chmod(path, 0o755);
  await mkdir(join(path, "closed"));
  await writeFile(join(path, "closed", "key"), "");
  await chmod(join(path, "closed", "key"), 0o644);
  await chmod(join(path, "closed"), 0o700);
  const stranger = { name: "user etcd", uid: 64_123, gids: [64_123] };
  assert.equal(
    await findAccessError(stranger, join(path, "closed", "key"), ["read"]),
    `user etcd may not enter ${join(path, "closed")}`,
  );
  assert.equal(await findAccessError(root, join(path, "closed", "key"), ["read"]), undefined);
});
