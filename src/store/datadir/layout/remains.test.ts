import assert from "node:assert/strict";
import { existsSync, mkdirSync, mkdtempDisposableSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { test } from "node:test";
import { removeRemains } from "./remains.ts";

const segment = "0000000000000000-0000000000000000.wal";
const own = [".lock", "wal-dir", "member/store/CURRENT", `logs/${segment}`, `.partial/${segment}`, "0.tmp"];

function fill(dir: string, names: readonly string[]): void {
  for (const name of names) {
    mkdirSync(dirname(join(dir, name)), { recursive: true });
    writeFileSync(join(dir, name), "");
  }
}

test("an unfinished data directory is removed, and a missing one is no error", async () => {
  using parent = mkdtempDisposableSync(join(tmpdir(), "etcd-remains-"));
  const dir = join(parent.path, "restored");
  fill(dir, own);
  await removeRemains(dir);
  assert.equal(existsSync(dir), false);
  await removeRemains(dir);
});

test("nothing is removed from a directory with a file that etcd does not create", async () => {
  for (const foreign of ["backup.db", "keys/ca.key", "logs/notes.wal"]) {
    using parent = mkdtempDisposableSync(join(tmpdir(), "etcd-remains-"));
    fill(parent.path, [...own, foreign]);
    await assert.rejects(removeRemains(parent.path), (error: Error) => error.message.includes(foreign));
    for (const name of [...own, foreign]) assert.ok(existsSync(join(parent.path, name)), name);
  }
});

test("a file or a link with the directory's name is kept", async () => {
  using parent = mkdtempDisposableSync(join(tmpdir(), "etcd-remains-"));
  fill(parent.path, ["file"]);
  symlinkSync(join(parent.path, "file"), join(parent.path, "link"));
  for (const name of ["file", "link"]) {
    await assert.rejects(removeRemains(join(parent.path, name)), /etcd did not create/);
    assert.ok(existsSync(join(parent.path, name)));
  }
});
