import assert from "node:assert/strict";
import { test } from "node:test";
import { SliceMeter } from "../../platform/base/testing/slice-meter.ts";
import { LargeMessage } from "../../wire/grpc/index.ts";
import { decodeInParts, etcdserverpb } from "../../wire/protobuf/index.ts";
import { LongLists } from "./long-lists.ts";

const { LeaseTimeToLiveResponse } = etcdserverpb;

test("a long list is encoded and decoded a thousand items at a time", async () => {
  const items = Array.from({ length: 20_000 }, (_, n) => Buffer.from(`key ${n}`));
  const encoding = new SliceMeter();
  const response = await new LongLists(encoding).respond(LeaseTimeToLiveResponse, {
    items,
    memory: { tryGrow: () => true },
    rest: LeaseTimeToLiveResponse.create({ id: 7n }),
    fields(keys) {
      encoding.count(keys.length);
      return { keys };
    },
  });
  assert.ok(response instanceof LargeMessage);
  const pieces: Buffer[] = [];
  for (let left = response.source.length; left > 0; left -= pieces.at(-1)!.length) {
    pieces.push(response.source.pull(16_384)!);
  }
  const decoding = new SliceMeter();
  await decodeInParts(LeaseTimeToLiveResponse, Buffer.concat(pieces), {
    take: ({ keys }) => decoding.count(keys.length),
    pause: () => decoding.yield(),
  });
  for (const { workTotal, workMax } of [encoding, decoding]) {
    assert.deepEqual([workTotal, workMax], [items.length, 1_000]);
  }
});

test("a long list is given up at the first part for which there is no memory", async () => {
  const items = Array.from({ length: 20_000 }, () => Buffer.from("key"));
  const asked: number[] = [];
  const memory = { tryGrow: (bytes: number) => asked.push(bytes) < 3 };
  const list = {
    items,
    memory,
    rest: LeaseTimeToLiveResponse.create(),
    fields: (keys: readonly Buffer[]) => ({ keys }),
  };
  await assert.rejects(new LongLists(new SliceMeter()).respond(LeaseTimeToLiveResponse, list), {
    kind: "RequestTooManyRequests",
  });
  assert.deepEqual(asked, [5_000, 5_000, 5_000]);
});
