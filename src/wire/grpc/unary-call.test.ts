import assert from "node:assert/strict";
import { test } from "node:test";
import { ManualClock } from "../../platform/base/testing/manual-clock.ts";
import { Flag, FrameType, frame, RawClient } from "../http2/testing/raw-client.ts";
import { createGrpcServer, unary } from "./index.ts";
import { writePrefix } from "./message-prefix.ts";
import { rawMethod } from "./testing/raw-methods.ts";

const silent = { debug() {}, info() {}, warn() {}, error() {} };

/**
 * Sends one message in frames of these lengths.
 * @returns the buffers passed to the codec, as they are after the response
 */
async function buffersOf(frames: readonly number[], hasLeft: boolean): Promise<Buffer[]> {
  const seen: Buffer[] = [];
  const { request, ...shape } = rawMethod("/t.T/Echo");
  const codec = {
    ...request,
    decode(bytes: Buffer, start: number, end: number) {
      seen.push(bytes);
      return request.decode(bytes, start, end);
    },
    hasLeft: () => hasLeft,
  };
  const client = new RawClient();
  const server = createGrpcServer({ clock: new ManualClock(), logger: silent });
  server.addService([unary({ ...shape, request: codec }, (message) => message)]);
  server.accept(client.serverSide);
  client.begin();
  const length = frames.reduce((sum, bytes) => sum + bytes, 0);
  const body = Buffer.alloc(length, "m");
  writePrefix(body, 0, length - 5);
  const path = [":path", "/t.T/Echo"] as const;
  const method = [":method", "POST"] as const;
  const scheme = [":scheme", "http"] as const;
  const type = ["content-type", "application/grpc"] as const;
  const head = [method, scheme, path, type, ["te", "trailers"] as const];
  client.write(client.headersFrame(1, Flag.endHeaders, head));
  let at = 0;
  for (const bytes of frames) {
    const flags = at + bytes === length ? Flag.endStream : 0;
    client.write(frame(FrameType.data, flags, 1, body.subarray(at, at + bytes)));
    at += bytes;
  }
  const { payload } = await client.frameOf(FrameType.data, 1);
  assert.deepEqual(payload, body);
  return seen;
}

test("the memory of a message in several frames is freed once the request no longer uses it", async () => {
  const [bytes] = await buffersOf([6_000, 3_000], true);
  assert.equal(bytes?.length, 0);
});

test("a request that still has views of its bytes keeps them", async () => {
  const [bytes] = await buffersOf([6_000, 3_000], false);
  assert.equal(bytes?.length, 8_995);
});

test("a message in one frame may share its memory with others, and is not freed", async () => {
  const [bytes] = await buffersOf([9_000], true);
  assert.ok(bytes !== undefined && bytes.length >= 9_000);
});
