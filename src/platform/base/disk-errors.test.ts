import assert from "node:assert/strict";
import { test } from "node:test";
import { isDiskFull, isMissingFile, isUnreadable } from "./disk-errors.ts";
import type { Clock } from "./ports.ts";
import { withReadRetries } from "./read-retries.ts";
import { MemoryDisk } from "./testing/memory-disk.ts";

const unnamed = (errno: number) =>
  Object.assign(new Error(), { errno: -errno, code: `Unknown system error -${errno}` });

test("errors are classified by their number, also as the cause of another", () => {
  const all = Array.from({ length: 134 }, (_, errno) => errno);
  const list = (is: typeof isDiskFull) => all.filter((errno) => is(new Error("", { cause: unnamed(errno) })));
  assert.deepEqual(list(isDiskFull), [28, 122]);
  assert.deepEqual(list(isUnreadable), [5, 52, 61, 74, 84, 117]);
  assert.deepEqual(list(isMissingFile), [2]);
});

test("LevelDB's errors are classified by their text", () => {
  assert.ok(isDiskFull(new Error("IO error: 000003.log: Disk quota exceeded")));
  assert.ok(isUnreadable(new Error("IO error: 000003.log: Input/output error")));
  assert.ok(!isUnreadable(new Error("IO error: 000003.log: Too many open files")));
});

test("a read that the medium fails is tried four times, and anything else once", async () => {
  let faults: string[] = [];
  const clock = { after: (_: number, run: () => void) => run() } as unknown as Clock;
  const file = await withReadRetries(new MemoryDisk({ onOperation: () => faults.shift() }), clock).open("/a", "create");
  await file.write(Buffer.from("x"), 0);
  faults = ["EIO", "ENODATA", "EIO"];
  assert.equal(await file.read(Buffer.alloc(1), 0), 1);
  for (const failing of [["EIO", "EIO", "EIO", "EIO"], ["ENOMEM"]]) {
    faults = [...failing];
    await assert.rejects(file.read(Buffer.alloc(1), 0), { code: failing[0] });
  }
  faults = ["EIO"];
  await assert.rejects(file.sync(), { code: "EIO" });
});
