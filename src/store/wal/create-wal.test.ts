import assert from "node:assert/strict";
import { test } from "node:test";
import { create, dir, newDisk, open, readBack } from "./testing/log-fixture.ts";

test("a failure while a WAL is created leaves a complete WAL or none", async () => {
  let failing = 0;
  for (; ; failing++) {
    const disk = await newDisk();
    let operations = 0;
    disk.configure({ onOperation: () => (operations++ === failing ? "ENOSPC" : undefined) });
    const made = await create(disk).catch((error: unknown) => error as NodeJS.ErrnoException);
    disk.configure({});
    if (!(made instanceof Error)) {
      await made.close();
      break;
    }
    assert.equal(made.code, "ENOSPC");
    const left = (await disk.exists(dir)) ? (await disk.readDirectory(dir)).map(({ name }) => name) : [];
    const isWhole = left.length > 0;
    if (isWhole) assert.deepEqual(left, ["0000000000000000-0000000000000000.wal"], `operation ${failing}`);
    if (!isWhole) await (await create(disk)).close();
    assert.deepEqual((await readBack(disk)).entries, [], dir);
  }
  assert.ok(failing >= 8, `${failing} operations`);
});

test("creating and opening a WAL keeps other files in its directory and beside it", async () => {
  const disk = await newDisk();
  const others = [`${dir}/backup.db`, `${dir}/2024.tmp`, `${dir}/lost+found/x`, `${dir}.tmp/notes`];
  for (const path of others) {
    await disk.makeDirectory(path.slice(0, path.lastIndexOf("/")));
    await (await disk.open(path, "create")).close();
  }
  await (await create(disk)).close();
  await (await open(disk)).wal.close();
  for (const path of others) assert.ok(await disk.exists(path), path);
});
