import assert from "node:assert/strict";
import { test } from "node:test";
import { Slicer } from "../../../platform/base/index.ts";
import { fc } from "../../../platform/base/testing/fast-check.ts";
import { ManualClock } from "../../../platform/base/testing/manual-clock.ts";
import { SliceMeter } from "../../../platform/base/testing/slice-meter.ts";
import { shapeRange } from "../../../store/apply/index.ts";
import type { Found, Payload } from "../../../store/mvcc/index.ts";
import { etcdserverpb, mvccpb } from "../../../wire/protobuf/index.ts";
import { shapeLargeRange, sortInSlices } from "./large-range.ts";

const { RangeRequest } = etcdserverpb;

function payloadOf(pair: Partial<mvccpb.KeyValue>): Payload {
  const bytes = mvccpb.KeyValue.encode(mvccpb.KeyValue.create(pair));
  return { bytes, start: 0, end: bytes.length };
}

function bytesOf(payload: Payload): string {
  return payload.bytes.toString("hex", payload.start, payload.end);
}

const small = fc.nat(5);
const pairs = fc.array(fc.record({ create: small, mod: small, version: small, value: small }), { maxLength: 40 });
const requests = fc.record({
  sortOrder: fc.nat(2),
  sortTarget: fc.nat(4),
  limit: fc.integer({ min: -1, max: 50 }).map(BigInt),
  keysOnly: fc.boolean(),
  minModRevision: fc.constantFrom(0n, 0n, 2n),
  maxModRevision: fc.constantFrom(0n, 0n, 4n),
  minCreateRevision: fc.constantFrom(0n, 0n, 2n),
  maxCreateRevision: fc.constantFrom(0n, 0n, 4n),
});

test("a large range is sorted and filtered like a small one", async () => {
  await fc.assert(
    fc.asyncProperty(pairs, requests, async (drawn, fields) => {
      const payloads = drawn.map(({ create, mod, version, value }, n) =>
        payloadOf({
          key: Buffer.from([n]),
          createRevision: create,
          modRevision: mod,
          version,
          value: Buffer.alloc(value, value),
        }),
      );
      const found: Found = { kind: "found", revision: 7, count: payloads.length, payloads };
      const request = RangeRequest.create(fields as Partial<etcdserverpb.RangeRequest>);
      const atOnce = shapeRange(request, found);
      const inSlices = await shapeLargeRange(request, found, new ManualClock());
      assert.deepEqual(inSlices.payloads.map(bytesOf), atOnce.payloads.map(bytesOf));
      assert.deepEqual({ ...inSlices, payloads: [] }, { ...atOnce, payloads: [] });
    }),
    { numRuns: 500 },
  );
});

test("sorting in slices is stable, over any number of runs", async () => {
  for (const count of [0, 1, 4_096, 4_097, 12_289, 50_000]) {
    const items = Array.from({ length: count }, (_, n) => ({ by: (n * 7919) % 101, n }));
    const compare = (a: { by: number }, b: { by: number }) => a.by - b.by;
    const sorted = await sortInSlices(items, new Slicer(new ManualClock()), compare);
    assert.deepEqual(sorted, items.toSorted(compare));
  }
});

for (const [name, fields] of Object.entries({
  "sorted by version": { sortOrder: 1, sortTarget: 1 },
  "sorted by value": { sortOrder: 2, sortTarget: 4 },
  filtered: { minModRevision: 5n },
  "without values": { keysOnly: true },
} as const)) {
  test(`a large range, ${name}, decodes a few hundred key-values between yields`, async () => {
    const meter = new SliceMeter();
    const payloads = Array.from({ length: 10_000 }, (_, n): Payload => {
      const { bytes, end } = payloadOf({ key: Buffer.from(`${n}`), modRevision: n, version: n % 7 });
      return {
        bytes,
        end,
        get start() {
          meter.count();
          return 0;
        },
      };
    });
    const found: Found = { kind: "found", revision: 7, count: payloads.length, payloads };
    await shapeLargeRange(RangeRequest.create(fields), found, meter);
    assert.ok(meter.workTotal >= payloads.length);
    assert.ok(meter.workMax <= 1_024, `${meter.workMax} key-values`);
  });
}

test("sorting makes no more comparisons between yields than a thousand items need", async () => {
  const meter = new SliceMeter();
  const items = Array.from({ length: 50_000 }, (_, n) => (n * 7919) % 50_000);
  await sortInSlices(items, new Slicer(meter), (a, b) => {
    meter.count();
    return a - b;
  });
  assert.ok(meter.workMax <= 1_024 * Math.log2(1_024), `${meter.workMax} comparisons`);
});
