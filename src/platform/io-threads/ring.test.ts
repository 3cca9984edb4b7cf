import assert from "node:assert/strict";
import { test } from "node:test";
import { fc } from "../base/testing/fast-check.ts";
import { byTier } from "../base/testing/test-run.ts";
import { createRingMemory, Ring } from "./ring.ts";

type Entry = [kind: number, id: number, payload: Buffer];

function readNext(ring: Ring): Entry | undefined {
  const found: Entry[] = [];
  while (found.length === 0 && ring.read((...entry) => found.push(entry)) > 0);
  return found[0];
}

test("a ring is a queue that never rejects a record while it is empty, also where its counters wrap around", async () => {
  const bytes = 256;
  const record = fc.tuple(fc.nat(254), fc.nat(), fc.uint8Array({ maxLength: bytes / 2 - 8, size: "max" }));
  const steps = fc.array(fc.option(record, { freq: 2 }), { maxLength: 200, size: "max" });
  const property = fc.property(fc.constantFrom(0, -512, 2 ** 31 - 520), steps, (start, steps) => {
    const memory = createRingMemory(bytes, start);
    const [writer, reader] = [new Ring(memory), new Ring(memory)];
    const queued: Entry[] = [];
    const [expected, read]: [unknown[], unknown[]] = [[], []];
    for (const step of steps) {
      if (step === null) {
        expected.push(queued.shift());
        read.push(readNext(reader));
        continue;
      }
      const entry: Entry = [step[0], step[1], Buffer.from(step[2])];
      if (writer.write(...entry)) queued.push(entry);
      else assert.notEqual(queued.length, 0);
    }
    // Compared at the end: a payload stays the same when its place is used again.
    assert.deepEqual(read, expected);
    for (const entry of [...queued, undefined]) assert.deepEqual(readNext(reader), entry);
  });
  await fc.assert(property, { numRuns: byTier({ gate: 200, full: 1_000, explore: 5_000 }) });
});
