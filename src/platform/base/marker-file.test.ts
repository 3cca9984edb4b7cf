import assert from "node:assert/strict";
import { test } from "node:test";
import { emptyMarker, jsonMarker, MarkerFile, type MarkerFormat } from "./marker-file.ts";
import { MemoryDisk } from "./testing/memory-disk.ts";
import { SeededRandom } from "./testing/seeded-random.ts";
import { writeFile } from "./write-file.ts";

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

test("after any flipped bit, a JSON marker is either damaged or has the content that was written", async () => {
  const content = { index: 48_230, install: "in", cause: "défaut" };
  const anyObject = jsonMarker<object>(() => true);
  const whole = Buffer.from(anyObject.format(content));
  const disk = await withMarker();
  const read = async (bytes: Buffer) => {
    await writeFile(disk, "/member/A", bytes);
    return new MarkerFile(disk, "/member/A", anyObject).read();
  };
  assert.deepEqual(await read(whole), content);
  for (let bit = 0; bit < 8 * whole.length; bit++) {
    const damaged = Buffer.from(whole);
    damaged[bit >> 3]! ^= 1 << (bit & 7);
    const found = await read(damaged);
    if (found !== "damaged") assert.deepEqual(found, content, damaged.toString());
  }
});

test("JSON markers are exchanged with releases up to 1.2, which write no checksum and parse the whole file", () => {
  assert.deepEqual(format.parse('{"step":1}\n'), { step: 1 });
  assert.deepEqual(JSON.parse(format.format({ step: 1 })), { step: 1 });
});
