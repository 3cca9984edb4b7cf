import assert from "node:assert/strict";
import { test } from "node:test";
import { etcdError } from "../../platform/base/index.ts";
import { ManualClock } from "../../platform/base/testing/manual-clock.ts";
import { Flag, FrameType, RawClient } from "../http2/testing/raw-client.ts";
import { type BidiCall, createGrpcServer, LargeMessage, streaming } from "./index.ts";
import { LateSource } from "./testing/late-source.ts";
import { rawMethod } from "./testing/raw-methods.ts";

async function openChat() {
  const errors: string[] = [];
  const logger = { debug() {}, info() {}, warn() {}, error: (text: string) => void errors.push(text) };
  const server = createGrpcServer({ clock: new ManualClock(), logger, maxReceiveBytes: 1000 });
  const opened = Promise.withResolvers<BidiCall<Buffer, Buffer>>();
  server.addService([streaming(rawMethod("/t.T/Chat"), opened.resolve)]);
  const client = new RawClient();
  server.accept(client.serverSide);
  client.begin();
  client.write(
    client.headersFrame(1, Flag.endHeaders, [
      [":method", "POST"],
      [":scheme", "http"],
      [":path", "/t.T/Chat"],
      ["content-type", "application/grpc"],
    ]),
  );
  return { client, errors, call: await opened.promise };
}

test("a stream's large message is sent as its source supplies it", async () => {
  const { client, call } = await openChat();
  const source = new LateSource(4);
  call.sendLarge(new LargeMessage(source));
  for (const text of ["ab", "cd"]) {
    await client.settled();
    source.supply(text);
  }
  call.send(Buffer.from("e"));
  call.end();
  await client.frameWhere(({ type, flags }) => type === FrameType.headers && (flags & Flag.endStream) !== 0);
  const sent = client.received.filter(({ type }) => type === FrameType.data).map(({ payload }) => payload);
  assert.equal(Buffer.concat(sent).toString("latin1"), "\0\0\0\0\x04abcd\0\0\0\0\x01e");
  assert.equal(source.closes, 1);
  client.hangUp();
});

test("an expected error of a source resets the stream, and is not logged as a bug", async () => {
  const { client, call, errors } = await openChat();
  const source = new LateSource(4);
  call.sendLarge(new LargeMessage(source));
  source.supply(etcdError("Compacted"));
  await client.frameWhere(({ type }) => type === FrameType.rstStream);
  assert.deepEqual([errors, source.closes, call.isCancelled], [[], 1, true]);
  client.hangUp();
});

test("a message above gRPC's limit ends the call and closes its source", async () => {
  const { client, call } = await openChat();
  const source = new LateSource(2 ** 31);
  call.sendLarge(new LargeMessage(source));
  assert.deepEqual([source.closes, call.isCancelled], [1, true]);
  client.hangUp();
});
