// Bad requests get the same response as from upstream etcd: code and text, or the message if they are valid after all.
// Afterwards both servers are running and have the same data.
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { services } from "../../../src/wire/protobuf/index.ts";
import { hideKnownDifferences } from "../../conformance/known-differences.ts";
import type { GrpcResult } from "../../support/grpc-client.ts";
import { requireUpstream } from "../../support/upstream.ts";
import { badRequests, unnamedNumbers } from "./bad-requests.ts";
import { badStreams, playStream } from "./bad-streams.ts";
import { brokenMessages, overflowingLengths } from "./broken-messages.ts";
import { HostilePair } from "./hostile-pair.ts";
import { knownDifferences } from "./known-differences.ts";
import { type RequestCase, requestCase, sendRaw } from "./request-case.ts";

const { Put, Range } = services["etcdserverpb.KV"];
const unimplemented = 12;

function shown({ method }: RequestCase, response: GrpcResult): GrpcResult {
  const { path } = method as { readonly path: string };
  return "message" in response ? { message: hideKnownDifferences(path, response.message) } : response;
}

/** A method that this version does not support is rejected as unimplemented, so there is nothing to compare. */
function isLeftOut(response: GrpcResult): boolean {
  return "code" in response && response.code === unimplemented;
}

async function compare(both: HostilePair, request: RequestCase): Promise<void> {
  const { appliance, upstream } = await both.send(request);
  if (isLeftOut(appliance)) return;
  const sight = { appliance: shown(request, appliance), upstream: shown(request, upstream) };
  if (knownDifferences[request.what] !== undefined) {
    assert.notDeepEqual(sight.appliance, sight.upstream, `${request.what}: no difference any more`);
    return;
  }
  assert.deepEqual(sight.appliance, sight.upstream, request.what);
}

async function startBoth(t: TestContext): Promise<HostilePair | undefined> {
  if (requireUpstream(t, "etcd") === undefined) return undefined;
  const both = await HostilePair.start();
  t.after(() => both.stop());
  return both;
}

test("bad requests and broken messages get the same responses as from upstream etcd, and change nothing", async (t) => {
  const both = await startBoth(t);
  if (both === undefined) return;
  for (const [group, requests] of Object.entries({ ...badRequests, ...brokenMessages })) {
    await t.test(group, async () => {
      for (const request of requests) await compare(both, request);
      await both.checkState();
    });
  }
});

test("bad requests on streams get the same responses as from upstream etcd", async (t) => {
  const both = await startBoth(t);
  if (both === undefined) return;
  for (const played of badStreams) {
    const [appliance, upstream]: readonly GrpcResult[][] = await Promise.all([
      playStream(both.appliance, played),
      playStream(both.upstream, played),
    ]);
    assert.deepEqual(appliance, upstream, played.what);
  }
  await both.checkState();
});

test("requests around the size limits get the texts of upstream etcd", async (t) => {
  const both = await startBoth(t);
  if (both === undefined) return;
  const requestBytesMax = 1.5 * 1024 * 1024;
  const receiveBytesMax = requestBytesMax + 512 * 1024;
  const key = Buffer.from("large");
  // The limit applies to the request within its log entry, whose header has some 30 bytes: tests both sides of it, byte
  // by byte.
  for (let spare = 60; spare >= 0; spare--) {
    const value = Buffer.alloc(requestBytesMax - spare, spare);
    await compare(both, requestCase(`${value.length} bytes`, Put, { key, value }));
  }
  for (const spare of [1, 0, -1, -1000]) {
    const bytes = receiveBytesMax - spare;
    const request = requestCase(`a message of ${bytes} bytes`, Put, { key, value: filling(key, bytes) });
    assert.equal(request.bytes.length, bytes);
    await compare(both, request);
  }
  await compare(both, requestCase("a long key", Put, { key: Buffer.alloc(1024 * 1024, 0xff) }));
  await compare(both, requestCase("a long key read", Range, { key: Buffer.alloc(2 * 1024 * 1024 - 9) }));
  await both.checkState();
});

/** The value with which a put of the key is a message of this many bytes. */
function filling(key: Buffer, bytes: number): Buffer {
  const value = Buffer.alloc(bytes - 32);
  const overheadBytes = Put.request.size(Put.request.create({ key, value })) - value.length;
  return Buffer.alloc(bytes - overheadBytes);
}

const rejections: Readonly<Record<string, string>> = {
  "alarm action without name": "",
  "a length of 2^63 - 1": "grpc: error unmarshalling request: unexpected EOF",
};

test("requests that crash upstream etcd are rejected or ignored", async (t) => {
  const both = await startBoth(t);
  if (both === undefined) return;
  for (const request of [...unnamedNumbers, ...overflowingLengths]) {
    const response = await sendRaw(both.appliance, request);
    const expected = rejections[request.what] ?? "etcdserver: invalid sort option";
    assert.equal("details" in response ? response.details : "", expected, request.what);
  }
  await both.checkState();
});
