import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { type FileHandle, mkdtemp, open, readdir, readFile, rm, stat, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { PowerCut } from "../platform/host/testing/power-cut.ts";
import { saveSnapshotFile } from "./snapshot-file.ts";

const store = Buffer.alloc(4096, 7);
const sum = createHash("sha256").update(store).digest();
const quiet = { onOpened: () => {} };

async function place(t: TestContext): Promise<{ directory: string; path: string }> {
  const directory = await mkdtemp(join(tmpdir(), "etcdctl-save-"));
  t.after(() => rm(directory, { recursive: true }));
  return { directory, path: join(directory, "x.db") };
}

async function* chunksOf(bytes: Buffer, size: number): AsyncGenerator<Buffer> {
  for (let at = 0; at < bytes.length; at += size) yield bytes.subarray(at, at + size);
}

test("a file gets its name when it is complete, and only its owner can read it", async (t) => {
  for (const size of [5, 31, 33, 4096, 10_000]) {
    const { directory, path } = await place(t);
    const bytes = Buffer.concat([store, sum]);
    assert.equal(await saveSnapshotFile(path, chunksOf(bytes, size), quiet), bytes.length);
    assert.deepEqual(await readFile(path), bytes);
    assert.equal((await stat(path)).mode & 0o777, 0o600);
    assert.deepEqual(await readdir(directory), ["x.db"]);
  }
});

test("after a power cut at any moment the file is the old or the new one, and in the end the new one", async (t) => {
  const { directory, path } = await place(t);
  await writeFile(path, "yesterday's");
  const power = await PowerCut.watch(t, directory);
  const bytes = Buffer.concat([store, sum]);
  const seen = new Set<string | undefined>();
  power.atEveryStep((left) => seen.add(left["x.db"]));
  await saveSnapshotFile(path, chunksOf(bytes, 1000), quiet);
  assert.deepEqual([...seen], ["yesterday's", bytes.toString("latin1")]);
});

test("a snapshot can be saved where directories cannot be synced", async (t) => {
  const { directory, path } = await place(t);
  const power = await PowerCut.watch(t, directory);
  power.onBeforeSync((synced) => {
    if (synced === directory) throw Object.assign(new Error("invalid argument"), { code: "EINVAL" });
  });
  const bytes = Buffer.concat([store, sum]);
  assert.equal(await saveSnapshotFile(path, chunksOf(bytes, 1000), quiet), bytes.length);
});

test("an interrupted download leaves no file, and does not change an older one", async (t) => {
  const { directory, path } = await place(t);
  async function* broken(): AsyncGenerator<Buffer> {
    yield store;
    throw new Error("the connection was cut");
  }
  await assert.rejects(saveSnapshotFile(path, broken(), quiet), /the connection was cut/);
  assert.deepEqual(await readdir(directory), []);
  await writeFile(path, "yesterday's");
  await assert.rejects(saveSnapshotFile(path, broken(), quiet), /the connection was cut/);
  assert.deepEqual(await readdir(directory), ["x.db"]);
  assert.equal(await readFile(path, "utf8"), "yesterday's");
});

test("a missing or wrong checksum leaves no file", async (t) => {
  const { directory, path } = await place(t);
  const damaged = Buffer.concat([Buffer.alloc(4096, 8), sum]);
  await assert.rejects(saveSnapshotFile(path, chunksOf(damaged, 100), quiet), /expected sha256/);
  const missing = /sha256 checksum not found \[bytes: 4096\]/;
  await assert.rejects(saveSnapshotFile(path, chunksOf(store, 100), quiet), missing);
  const nothing = /sha256 checksum not found \[bytes: 0\]/;
  await assert.rejects(saveSnapshotFile(path, chunksOf(Buffer.alloc(0), 1), quiet), nothing);
  assert.deepEqual(await readdir(directory), []);
});

test("a full disk leaves no file", async (t) => {
  const { directory, path } = await place(t);
  const handle = await open(directory, "r");
  t.mock.method(Object.getPrototypeOf(handle), "writev", () =>
    Promise.reject(new Error("ENOSPC: no space left on device, write")),
  );
  await handle.close();
  const bytes = Buffer.concat([store, sum]);
  await assert.rejects(saveSnapshotFile(path, chunksOf(bytes, 100), quiet), /no space left on device/);
  assert.deepEqual(await readdir(directory), []);
});

test("of two concurrent saves to one name the later one succeeds, with a complete file", async (t) => {
  const { directory, path } = await place(t);
  const pages = Buffer.alloc(8192, 9);
  const other = Buffer.concat([pages, createHash("sha256").update(pages).digest()]);
  const { promise: isOver, resolve: end } = Promise.withResolvers<void>();
  async function* late(): AsyncGenerator<Buffer> {
    yield other.subarray(0, 5000);
    await isOver;
    yield other.subarray(5000);
  }
  let later: Promise<number> | undefined;
  async function* overtaken(): AsyncGenerator<Buffer> {
    yield store;
    await new Promise<string>((onOpened) => {
      later = saveSnapshotFile(path, late(), { onOpened });
    });
    yield sum;
  }
  const taken = /another process is also saving to .*x\.db\.part/;
  await assert.rejects(saveSnapshotFile(path, overtaken(), quiet), taken);
  end();
  await later;
  assert.deepEqual(await readFile(path), other);
  assert.deepEqual(await readdir(directory), ["x.db"]);
});

test("the partial file of a killed process is replaced", async (t) => {
  const { directory, path } = await place(t);
  await writeFile(`${path}.part`, Buffer.alloc(100_000));
  const bytes = Buffer.concat([store, sum]);
  await saveSnapshotFile(path, chunksOf(bytes, 100), quiet);
  assert.deepEqual(await readFile(path), bytes);
  assert.deepEqual(await readdir(directory), ["x.db"]);
});

test("an error names a path that cannot be written to", async (t) => {
  const { directory } = await place(t);
  const path = join(directory, "no", "x.db");
  await assert.rejects(
    saveSnapshotFile(path, chunksOf(store, 100), quiet),
    new Error(`could not open ${path}.part (open ${path}.part: no such file or directory)`),
  );
});

/** A snapshot of several batches, which is synced during the transfer. */
function largeSnapshot(): Buffer {
  const pages = Buffer.alloc(20 << 20, "a pattern of an odd length.");
  return Buffer.concat([pages, createHash("sha256").update(pages).digest()]);
}

async function fileHandlePrototype(): Promise<FileHandle> {
  await using handle = await open(import.meta.filename);
  return Object.getPrototypeOf(handle) as FileHandle;
}

test("a large snapshot is saved intact if writes are short", async (t) => {
  const { path } = await place(t);
  const prototype = await fileHandlePrototype();
  const { writev } = prototype;
  t.mock.method(prototype, "writev", function (this: FileHandle, buffers: Buffer[]) {
    return writev.call(this, [Buffer.concat(buffers).subarray(0, 700_001)]);
  });
  const bytes = largeSnapshot();
  await saveSnapshotFile(path, chunksOf(bytes, 32_768), quiet);
  assert.ok(bytes.equals(await readFile(path)));
});

for (const operation of ["writev", "datasync"] as const) {
  test(`a failed ${operation} during the transfer leaves no file`, async (t) => {
    const { directory, path } = await place(t);
    const mock = t.mock.method(await fileHandlePrototype(), operation).mock;
    mock.mockImplementationOnce(() => Promise.reject(new Error("i/o error")));
    await assert.rejects(saveSnapshotFile(path, chunksOf(largeSnapshot(), 32_768), quiet), /i\/o error/);
    assert.deepEqual(await readdir(directory), []);
  });
}
