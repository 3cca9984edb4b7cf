// The event loop of the server is never blocked for long, however large a request is: heartbeats and other clients
// continue.
import assert from "node:assert/strict";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { GrpcClient } from "../../support/grpc-client.ts";
import { TestServer } from "../../support/server.ts";
import { blockedMsMax } from "./blocking-meter.ts";
import { longRequests } from "./long-requests.ts";

const keys = 100_000;

test("no large request blocks the event loop", async (t) => {
  const monitor = fileURLToPath(new URL("hold-monitor.ts", import.meta.url));
  const server = await TestServer.start("appliance", [], { nodeArgs: ["--import", monitor] });
  t.after(() => server.stop());
  const client = new GrpcClient(server.endpoint);
  t.after(() => client.close());
  await server.request("worst hold of the start");
  for (const { what, run } of longRequests(keys)) {
    await run(client);
    const heldMs = (await server.request("worst hold")) as number;
    t.diagnostic(`${what}: ${heldMs.toFixed(1)} ms`);
    assert.ok(heldMs < blockedMsMax, `${what} blocked it for ${heldMs} ms`);
  }
});
