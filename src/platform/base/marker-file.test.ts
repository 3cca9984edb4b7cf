import assert from "node:assert/strict";
import { test } from "node:test";
import { emptyMarker, jsonMarker, MarkerFile, type MarkerFormat } from "./marker-file.ts";
import { MemoryDisk } from "./testing/memory-disk.ts";
import { SeededRandom } from "./testing/seeded-random.ts";

const format: MarkerFormat<{ step: number }> = jsonMarker(({ step }) => Number.isInteger(step));
const markerOn = (disk: MemoryDisk) => new MarkerFile(disk, "/member/A", format);

async function withMarker(): Promise<MemoryDisk> {
  const disk = new MemoryDisk();
  await disk.makeDirectory("/member");
  await disk.syncDirectory("/");
  await markerOn(disk).write({ step: 1 });
  return disk;
}

test("a power cut leaves the old content or the new one, and the new one once the write has resolved", async () => {
  for (let operations = 0, isDone = false; !isDone; operations++) {
    const disk = await withMarker();
    const cutAt = disk.operations + operations;
    disk.configure({ onOperation: ({ number }) => (number === cutAt ? "power-cut" : undefined) });
    const [{ status }] = await Promise.allSettled([markerOn(disk).write({ step: 2 })]);
    isDone = status === "fulfilled";
    const found = await markerOn(disk.crashed({ unsynced: "torn", random: new SeededRandom(operations) })).read();
    assert.match(JSON.stringify(found), isDone ? /^{"step":2}$/ : /^{"step":[12]}$/);
  }
});

test("a marker that is invalid or unreadable is damaged, and other errors are thrown", async () => {
  const disk = await withMarker();
  disk.configure({ onOperation: () => "EIO" });
  assert.equal(await markerOn(disk).read(), "damaged");
  disk.configure({ onOperation: () => "EACCES" });
  await assert.rejects(markerOn(disk).read(), { code: "EACCES" });
  disk.configure({});
  await new MarkerFile(disk, "/member/A", emptyMarker).write(true);
  assert.equal(await markerOn(disk).read(), "damaged");
  await markerOn(disk).remove();
  assert.equal(await markerOn(disk.crashed({ unsynced: "lost" })).read(), undefined);
});
