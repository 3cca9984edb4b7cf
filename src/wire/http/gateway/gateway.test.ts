import assert from "node:assert/strict";
import { Readable } from "node:stream";
import { test } from "node:test";
import { unlimitedReservation } from "../../../platform/base/index.ts";
import { ManualClock } from "../../../platform/base/testing/manual-clock.ts";
import { LocalCalls, unary } from "../../grpc/index.ts";
import { mvccpb, services } from "../../protobuf/index.ts";
import type { HttpRequest, HttpResponse } from "../http-handler.ts";
import { jsonGateway } from "./gateway.ts";

const silent = { debug() {}, info() {}, warn() {}, error() {} };
const { Range } = services["etcdserverpb.KV"];

/** A gateway to a KV service that responds with the key and the metadata. */
function setUp({ isAuthEnabled = false, valueBytes = 0 } = {}) {
  const clock = new ManualClock();
  const heard: string[] = [];
  const range = unary(Range, ({ key }, call) => {
    heard.push(...[...call.metadata.entries()].map((pair) => pair.join("=")));
    return Range.response.create({ kvs: [mvccpb.KeyValue.create({ key, value: Buffer.alloc(valueBytes) })] });
  });
  const calls = new LocalCalls([range], {
    clock,
    logger: silent,
    maxReceiveBytes: 1_000,
  });
  const gateway = jsonGateway({ calls, clock, receiveBytesMax: 1_000, isAuthEnabled: () => isAuthEnabled });
  const send = (body: string, more: Partial<HttpRequest> = {}) => gateway(post(body, more));
  return { send, heard };
}

function post(body: string, more: Partial<HttpRequest>): HttpRequest {
  return {
    method: "POST",
    path: "/v3/kv/range",
    rawQuery: "",
    query: new URLSearchParams(),
    headers: new Map(),
    host: "localhost",
    isTls: false,
    peer: peerNamed(undefined),
    body: Readable.from([Buffer.from(body)]),
    memory: unlimitedReservation(),
    onGone() {},
    ...more,
  };
}

function peerNamed(name: string | undefined): HttpRequest["peer"] {
  return {
    remoteAddress: "127.0.0.1:1",
    localAddress: "127.0.0.1:2379",
    isEncrypted: name !== undefined,
    commonNames: name === undefined ? [] : [name],
  };
}

function shown({ status, body }: HttpResponse): unknown {
  return [status, body];
}

test("tokens and metadata go with the call, other headers do not", async () => {
  const { send, heard } = setUp();
  const headers = new Map([
    ["authorization", "Bearer x"],
    ["grpc-metadata-hasleader", "true"],
    ["cookie", "token=y"],
  ]);
  assert.equal((await send('{"key":"YQ=="}', { headers })).status, 200);
  // The first field marks the gateway.
  assert.deepEqual(heard, ["grpcgateway-accept=", "authorization=Bearer x", "hasleader=true"]);
});

test("a client certificate with a CN is rejected while authentication is enabled", async () => {
  const named = { isTls: true, peer: peerNamed("root") };
  assert.equal((await setUp().send("{}", named)).status, 200);
  const { send } = setUp({ isAuthEnabled: true });
  assert.deepEqual(shown(await send("{}", named)), [
    400,
    "CommonName of client sending a request against gateway will be ignored and not used as expected\n",
  ]);
  assert.equal((await send("{}", { isTls: true, peer: peerNamed("") })).status, 200);
});

test("JSON may be eight times as long as its encoded message", async () => {
  const { send } = setUp();
  const blanks = " ".repeat(7_900);
  assert.equal((await send(`{${blanks}"key":"YQ=="}`)).status, 200);
  assert.deepEqual(shown(await send(`{${blanks}${blanks}}`)), [
    429,
    '{"code":8,"message":"etcdserver: request is too large: its JSON has more than 8000 bytes","error":"etcdserver: request is too large: its JSON has more than 8000 bytes"}',
  ]);
});

test("a method that the server does not have is not implemented", async () => {
  const { send } = setUp();
  const path = "/v3/kv/compaction";
  assert.deepEqual(shown(await send("{}", { path })), [
    501,
    '{"code":12,"message":"Not Implemented","error":"Not Implemented"}',
  ]);
});

test("a large response counts against the budget until it is released, even if its body is never read", async () => {
  const { send } = setUp({ valueBytes: 100_000 });
  const memory = unlimitedReservation();
  const response = await send("{}", { memory });
  assert.ok(memory.bytes > 100_000);
  response.release?.();
  assert.equal(memory.bytes, 0);
});
