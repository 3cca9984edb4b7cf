import assert from "node:assert/strict";
import { mkdir, mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { MemoryDisk } from "../base/testing/memory-disk.ts";
import { makeDurableDirectory, makeNamesDurable, syncDirectory } from "./names.ts";
import { PowerCut } from "./testing/power-cut.ts";

async function temporaryDirectory(t: TestContext): Promise<string> {
  const path = await mkdtemp(join(tmpdir(), "names-"));
  t.after(() => rm(path, { recursive: true }));
  return path;
}

/** A disk that fails to sync directories, and records the attempts. */
async function refusing(path: string, code: string) {
  const disk = new MemoryDisk();
  await disk.makeDirectory("/var/lib/etcd");
  const synced: string[] = [];
  disk.configure({
    onOperation: (operation) => {
      synced.push(operation.path);
      return operation.path === path ? code : undefined;
    },
  });
  return { disk, synced };
}

test("a path made durable survives a power cut, with all its parents", async () => {
  const disk = new MemoryDisk();
  await disk.makeDirectory("/var/lib/etcd/member/wal");
  assert.equal(await disk.crashed({ unsynced: "lost" }).exists("/var"), false);
  await makeNamesDurable(disk, "/var/lib/etcd/member/wal/");
  assert.equal(await disk.crashed({ unsynced: "lost" }).exists("/var/lib/etcd/member/wal"), true);
});

test("a parent that may not be opened ends the loop", async () => {
  const { disk, synced } = await refusing("/var", "EACCES");
  await makeNamesDurable(disk, "/var/lib/etcd");
  assert.deepEqual(synced, ["/var/lib", "/var"]);
});

test("a file system that cannot sync directories is skipped, but not the one it is mounted in", async () => {
  const { disk, synced } = await refusing("/var/lib", "EINVAL");
  await makeNamesDurable(disk, "/var/lib/etcd");
  assert.deepEqual(synced, ["/var/lib", "/var", "/"]);
  await assert.rejects(syncDirectory("/proc/self"), { code: "EINVAL" });
});

test("a failing disk is an error", async () => {
  const { disk } = await refusing("/var", "EIO");
  await assert.rejects(makeNamesDurable(disk, "/var/lib/etcd"), { code: "EIO" });
});

test("a directory is made durable with its parents, even if another process created them", async (t) => {
  const directory = await temporaryDirectory(t);
  const power = await PowerCut.watch(t, directory);
  await makeDurableDirectory(join(directory, "a", "b", "c/"));
  assert.deepEqual(power.left(), { "a/b/c/": "" });
  await mkdir(join(directory, "a", "other", "d"), { recursive: true });
  assert.deepEqual(power.left(), { "a/b/c/": "" });
  await makeDurableDirectory(join(directory, "a", "other", "d"));
  assert.deepEqual(power.left(), { "a/b/c/": "", "a/other/d/": "" });
});
