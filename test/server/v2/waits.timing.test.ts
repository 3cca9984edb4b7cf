import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { TestServer } from "../../support/server.ts";
import { overflowStream, watchExpiry } from "./wait-streams.ts";

let server: TestServer;
before(async () => {
  server = await TestServer.start("appliance", ["--enable-v2"]);
});
after(() => server.stop());

test("a key expires soon after its TTL", async () => {
  const tookMs = await watchExpiry(server.endpoint);
  assert.ok(tookMs < 5_000, `${tookMs} ms`);
});

test("a client that does not read its stream costs little memory", async () => {
  const { writtenBytes, grownBytes } = await overflowStream(server.endpoint);
  // The history keeps the values of 1,000 events.
  assert.ok(grownBytes < 200_000_000 + 4 * writtenBytes, `${grownBytes} bytes`);
});
