import assert from "node:assert/strict";
import { test } from "node:test";
import { readMetric } from "../../support/read-metric.ts";
import { TestServer } from "../../support/server.ts";
import { sendOversizedRequest } from "./oversized-request.ts";

const mib = 1024 * 1024;

test("a request that is too large is not kept in memory", async (t) => {
  const server = await TestServer.start("appliance");
  t.after(() => server.stop());
  const residentBytes = () => readMetric(server.endpoint, "process_resident_memory_bytes");
  const before = await residentBytes();
  const socket = await sendOversizedRequest(server.endpoint);
  t.after(() => socket.destroy());
  assert.ok((await residentBytes()) - before < 100 * mib);
});
