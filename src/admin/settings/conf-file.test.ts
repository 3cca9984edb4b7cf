import assert from "node:assert/strict";
import { chmod, chown, lchown, readFile, readlink, rm, stat, symlink, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { type TestContext, test } from "node:test";
import { temporaryDirectory } from "../../../test/support/temporary-directory.ts";
import { actAs, isRoot } from "../../platform/host/index.ts";
import { writeConf } from "./conf-file.ts";

const next = Buffer.from("A=2\n");

async function setUp(t: TestContext, mode: number) {
  const directory = await temporaryDirectory(t);
  const [file, link] = [join(directory, "real"), join(directory, "link")];
  await writeFile(file, "A=1\n");
  await chmod(file, mode);
  await symlink("real", link);
  return { file, link };
}

test("a file keeps its mode, owner, group and symbolic link, and its copy has the old content", async (t) => {
  for (const permissions of [0o600, 0o644, 0o440]) {
    const { file, link } = await setUp(t, permissions);
    if (isRoot()) await chown(file, 1234, 2345);
    const { mode, uid, gid } = await stat(file);
    const copy = await writeConf(link, next, { keepsOldAt: new Date(0) });
    assert.partialDeepStrictEqual({ ...(await stat(file)) }, { mode, uid, gid });
    assert.deepEqual(
      [await readlink(link), await readFile(file), await readFile(copy!, "utf8")],
      ["real", next, "A=1\n"],
    );
  }
});

test("another user than root can edit a file whose owner or group it cannot keep", {
  skip: !isRoot() && "needs root",
}, async (t) => {
  const user = { name: "user", uid: 1234, gids: [1234, 2345] };
  for (const [uid, gid, gidAfter] of [
    [1234, 0, 1234],
    [0, 2345, 2345],
  ] as const) {
    const { file } = await setUp(t, 0o660);
    await chown(dirname(file), user.uid, user.uid);
    await chown(file, uid, gid);
    await actAs(user, () => writeConf(file, next));
    assert.deepEqual([await readFile(file), (await stat(file)).gid], [next, gidAfter]);
  }
});

test("a new secret is not readable for everyone", async (t) => {
  for (const line of ["ETCD_DISCOVERY_PASSWORD=x\n", "https_proxy=http://u:x@proxy.example\n"]) {
    const { file } = await setUp(t, 0o644);
    await writeConf(file, Buffer.from(line));
    assert.equal((await stat(file)).mode & 0o777, 0o640);
  }
});

test("a dangling link is left alone", async (t) => {
  const { file, link } = await setUp(t, 0o644);
  await rm(file);
  await assert.rejects(writeConf(link, next), /cannot write/);
  assert.equal(await readlink(link), "real");
});

test("root follows another account's link only with that account's rights", {
  skip: !isRoot() && "needs root",
}, async (t) => {
  const { file, link } = await setUp(t, 0o644);
  await lchown(link, 1234, 1234);
  await assert.rejects(writeConf(link, next), /root does not follow it/);
  await chown(file, 1234, 1234);
  await assert.rejects(writeConf(link, next), /EACCES/);
  assert.equal(await readFile(file, "utf8"), "A=1\n");
});
