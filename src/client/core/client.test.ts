// Streams, which only the full client supports.
import assert from "node:assert/strict";
import { test } from "node:test";
import type { ServerDuplexStream } from "@grpc/grpc-js";
import { freeAddress } from "../../../test/support/addresses.ts";
import { etcdserverpb, services } from "../../wire/protobuf/index.ts";
import { ClientError, clientLimits, Status } from "../light/index.ts";
import { Client } from "./client.ts";
import { FakeServer, streaming } from "./testing/fake-server.ts";
import { ManualDeps } from "./testing/manual-deps.ts";

const { Watch } = services["etcdserverpb.Watch"];
const { Snapshot } = services["etcdserverpb.Maintenance"];
const { SnapshotResponse, WatchRequest, WatchResponse } = etcdserverpb;
const request = WatchRequest.create({});

test("a stream returns one response after the other until it is cancelled", async (t) => {
  const server = await FakeServer.start(t, [
    streaming(Watch, (call) => {
      call.on("data", () => call.write(WatchResponse.create({ created: true })));
    }),
  ]);
  const client = new Client({ endpoints: [await freeAddress(), server.endpoint] });
  t.after(() => client.close());
  const stream = await client.stream(Watch);
  stream.send(request);
  let responses = 0;
  for await (const response of stream.responses()) {
    assert.ok(response.created);
    responses += 1;
    if (responses < 3) stream.send(request);
    else stream.cancel();
  }
  assert.equal(responses, 3);
});

test("a connection is replaced before its stream IDs run out, and keeps its streams", async (t) => {
  t.mock.property(clientLimits, "callsPerConnectionMax", 3);
  const peers = new Set<string>();
  const server = await FakeServer.start(t, [
    streaming(Watch, (call) => {
      peers.add(call.getPeer());
      call.on("data", () => call.write(WatchResponse.create({ created: true })));
    }),
  ]);
  const client = new Client({ endpoints: [server.endpoint] });
  t.after(() => client.close());
  const streams = [];
  for (let n = 0; n < 5; n++) streams.push(await client.stream(Watch));
  for (const stream of streams) {
    stream.send(request);
    assert.equal((await stream.responses().next()).done, false);
  }
  assert.ok(peers.size > 1);
});

test("closing the client ends its streams", async (t) => {
  const server = await FakeServer.start(t, [streaming(Watch, () => {})]);
  const client = new Client({ endpoints: [server.endpoint] });
  const stream = await client.stream(Watch);
  const read = stream.responses().next();
  client.close();
  await assert.rejects(read, /^ClientError: grpc: the client connection is closing$/);
  await assert.rejects(client.stream(Watch), /closing/);
});

test("closing the client in the middle of a response stream is an error, not its end", async (t) => {
  const server = await FakeServer.start(t, [snapshots((call) => call.write(blob("a")))]);
  const client = new Client({ endpoints: [server.endpoint] });
  const responses = client.snapshot();
  await responses.next();
  const next = responses.next();
  client.close();
  await assert.rejects(next, /^ClientError: grpc: the client connection is closing$/);
});

type SnapshotCall = ServerDuplexStream<etcdserverpb.SnapshotRequest, etcdserverpb.SnapshotResponse>;

function blob(text: string): etcdserverpb.SnapshotResponse {
  return SnapshotResponse.create({ blob: Buffer.from(text) });
}

/** The nth attempt is served by the nth of `scripts`. */
function snapshots(...scripts: readonly ((call: SnapshotCall) => void)[]) {
  let attempt = 0;
  return streaming(Snapshot, (call) => scripts[attempt++]!(call));
}

function fails(call: SnapshotCall, details: string): void {
  call.emit("error", { code: Status.unavailable, details });
}

test("a response stream arrives in order, after attempts without a response", async (t) => {
  const server = await FakeServer.start(t, [
    snapshots(
      (call) => fails(call, "not now"),
      (call) => {
        for (const text of ["a", "b", "c"]) call.write(blob(text));
        call.end();
      },
    ),
  ]);
  const client = new Client({ endpoints: [server.endpoint] });
  t.after(() => client.close());
  const texts: string[] = [];
  for await (const response of client.snapshot()) texts.push(response.blob.toString());
  assert.deepEqual(texts, ["a", "b", "c"]);
  assert.equal(server.calls.length, 2);
});

test("a stream that breaks after a response is not retried", async (t) => {
  const server = await FakeServer.start(t, [
    snapshots((call) => {
      call.write(blob("a"));
      fails(call, "gone");
    }),
  ]);
  const client = new Client({ endpoints: [server.endpoint] });
  t.after(() => client.close());
  const responses = client.snapshot();
  assert.equal((await responses.next()).value.blob.toString(), "a");
  await assert.rejects(responses.next(), (error) => {
    assert.ok(error instanceof ClientError);
    assert.equal(error.message, "gone");
    return true;
  });
});

test("a deadline also ends a response stream", async (t) => {
  const server = await FakeServer.start(t, [snapshots((call) => call.write(blob("a")))]);
  const deps = new ManualDeps();
  const client = new Client({ endpoints: [server.endpoint], deps });
  t.after(() => client.close());
  const responses = client.snapshot({ timeoutMs: 60_000 });
  await responses.next();
  await deps.advance(60_000);
  await assert.rejects(responses.next(), /^ClientError: context deadline exceeded$/);
});
