// Streamed ranges at the level of frames, on virtual time.
import assert from "node:assert/strict";
import { test } from "node:test";
import type { ServerCall } from "../../wire/grpc/index.ts";
import { FrameType, frame, uint32Bytes } from "../../wire/http2/testing/raw-client.ts";
import { etcdserverpb, mvccpb } from "../../wire/protobuf/index.ts";
import type { RangeResult } from "../core/index.ts";
import { partsAheadMax } from "./limits.ts";
import { rangeStreamMethod } from "./range-stream.ts";
import { callOnce, messagesOf, openWindows, statusOf } from "./testing/raw-call.ts";

const { RangeRequest, RangeResponse, RangeStreamResponse } = etcdserverpb;
const { SortOrder, SortTarget } = etcdserverpb;
const valueBytes = 100_000;

function partOf(n: number, isLast: boolean): RangeResult {
  const bytes = mvccpb.KeyValue.encode(
    mvccpb.KeyValue.create({ key: Buffer.from([n]), value: Buffer.alloc(valueBytes, n) }),
  );
  const payloads = [{ bytes, start: 0, end: bytes.length }];
  return { kind: "range", revision: 9, payloads, more: isLast, count: isLast ? 99 : 0 };
}

/** Requests a range with this many parts. */
function send(parts: number, fields: Partial<etcdserverpb.RangeRequest> = {}) {
  const seen = { read: 0, releases: 0 };
  const range = {
    next: async () => {
      const isLast = ++seen.read === parts;
      return { part: partOf(seen.read, isLast), isLast };
    },
  };
  const rangeParts = async (_request: unknown, _identity: unknown, call: ServerCall) => {
    call.onClosed(() => void seen.releases++);
    return range;
  };
  const member = { kv: { rangeParts }, users: {} } as unknown as Parameters<typeof rangeStreamMethod>[0]["member"];
  const identity = Buffer.alloc(0);
  const stamp = (revision: number) => ({ identity, revision, raftTerm: 3 });
  const request = RangeRequest.encode(RangeRequest.create({ key: Buffer.from("k"), ...fields }));
  const call = callOnce(() => rangeStreamMethod({ member, stamp }), request);
  return { ...call, seen };
}

test("each part is a message, and the last one has the header and the totals", async () => {
  const { client, seen } = send(12);
  openWindows(client);
  assert.deepEqual(await statusOf(client), ["grpc-status: 0"]);
  const messages = messagesOf(client, RangeStreamResponse).map((part) => part.rangeResponse!);
  assert.equal(messages.length, 12);
  for (const [place, { kvs, header, more, count }] of messages.entries()) {
    assert.deepEqual([kvs[0]!.key[0], kvs[0]!.value.length], [place + 1, valueBytes]);
    const isLast = place === 11;
    assert.deepEqual([more, count], isLast ? [true, 99] : [false, 0]);
    assert.deepEqual([header?.revision, header?.raftTerm], isLast ? [9, 3] : [undefined, undefined]);
  }
  // Merged as by clients.
  const merged = RangeResponse.decode(Buffer.concat(messages.map((one) => RangeResponse.encode(one))));
  assert.equal(merged.kvs.length, 12);
  assert.equal(seen.releases, 1);
});

test("for a client that reads nothing, only a few parts are read ahead", async () => {
  const { clock, client, seen } = send(12);
  for (let turn = 0; turn < 50; turn++) await clock.yield();
  assert.equal(seen.read, partsAheadMax);
  assert.equal(seen.releases, 0);
  openWindows(client);
  assert.deepEqual(await statusOf(client), ["grpc-status: 0"]);
  assert.equal(messagesOf(client, RangeStreamResponse).length, 12);
});

test("reading ends when the client disconnects", async () => {
  const { clock, client, seen } = send(12);
  for (let turn = 0; turn < 50; turn++) await clock.yield();
  client.write(frame(FrameType.rstStream, 0, 1, uint32Bytes(8)));
  for (let turn = 0; turn < 50; turn++) await clock.yield();
  assert.deepEqual(seen, { read: partsAheadMax, releases: 1 });
});

test("options that need all key-values before the first can be sent are rejected by name", async () => {
  for (const [fields, message] of [
    [{ sortOrder: SortOrder.DESCEND }, "custom%20sort%20orders"],
    [{ sortOrder: SortOrder.ASCEND, sortTarget: SortTarget.MOD }, "custom%20sort%20orders"],
    [{ maxModRevision: 4n }, "revision%20filters"],
  ] as const) {
    const { client } = send(1, fields);
    const [status, text] = await statusOf(client);
    assert.equal(status, "grpc-status: 12");
    assert.equal(
      decodeURIComponent(text!),
      decodeURIComponent(`grpc-message: RangeStream does not support ${message}`),
    );
  }
  const { client } = send(1, { sortOrder: SortOrder.ASCEND });
  openWindows(client);
  assert.deepEqual(await statusOf(client), ["grpc-status: 0"]);
});
