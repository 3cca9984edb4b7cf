import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { mkdtemp, rm, stat, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { testDiskContract } from "../base/testing/disk-contract.ts";
import { hostDisk } from "./disk.ts";

async function temporaryDirectory(t: { after(run: () => Promise<void>): void }): Promise<string> {
  const dir = await mkdtemp(join(tmpdir(), "disk-"));
  t.after(() => rm(dir, { recursive: true }));
  return dir;
}

testDiskContract("host disk", async (t) => ({ disk: hostDisk(), dir: await temporaryDirectory(t) }));
testDiskContract("host disk with cached reads", async (t) => ({
  disk: hostDisk({ hasCachedReads: true }),
  dir: await temporaryDirectory(t),
}));

test("cached reads return the same bytes as others, at any position and size", async (t) => {
  const path = `${await temporaryDirectory(t)}/file`;
  const content = randomBytes(200_000);
  await writeFile(path, content);
  const file = await hostDisk({ hasCachedReads: true }).open(path, "existing");
  t.after(() => file.close());
  for (const position of [0, 1, 4095, 150_000, 199_999, 200_000, 2 ** 32]) {
    for (const length of [0, 1, 5_000, 64 << 10, (64 << 10) + 1]) {
      const memory = Buffer.alloc(length + 6);
      const expected = content.subarray(position, position + length);
      assert.equal(await file.read(memory.subarray(3, 3 + length), position), expected.length);
      assert.deepEqual(memory, Buffer.concat([Buffer.alloc(3), expected], memory.length));
    }
  }
});

test("a long sequence of cached reads lets other work run", async (t) => {
  const path = `${await temporaryDirectory(t)}/file`;
  await writeFile(path, "content");
  const file = await hostDisk({ hasCachedReads: true }).open(path, "existing");
  t.after(() => file.close());
  let hasRun = false;
  setImmediate(() => {
    hasRun = true;
  });
  let reads = 0;
  for (; !hasRun && reads < 1_000; reads++) await file.read(Buffer.alloc(7), 0);
  assert.ok(hasRun, `after ${reads} reads`);
});

test("files and directories are for their owner only", async (t) => {
  const dir = await temporaryDirectory(t);
  const disk = hostDisk();
  await disk.makeDirectory(`${dir}/private`);
  await (await disk.open(`${dir}/private/file`, "create")).close();
  assert.equal((await stat(`${dir}/private`)).mode & 0o777, 0o700);
  assert.equal((await stat(`${dir}/private/file`)).mode & 0o777, 0o600);
});

test("uncached reads return the same bytes as others, at any position and size, and at the same time", async (t) => {
  const path = `${await temporaryDirectory(t)}/file`;
  const content = randomBytes(900_001);
  await writeFile(path, content);
  const file = await hostDisk().open(path, "uncached");
  t.after(() => file.close());
  for (const position of [0, 1, 4095, 4096, 900_000, 900_001, 900_002, 2 ** 32]) {
    const check = async (into: Buffer) => {
      const count = await file.read(into, position);
      assert.deepEqual(into.subarray(0, count), content.subarray(position, position + into.length));
    };
    await Promise.all([0, 1, 4096, 320 << 10, 1 << 20].map((length) => check(Buffer.alloc(length))));
  }
});
