// Goal: large trees do not block the event loop. Method: as test/server/json-gateway/event-loop.timing.test.ts.
import assert from "node:assert/strict";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { TestServer } from "../../support/server.ts";
import { blockedMsMax } from "../hostile/blocking-meter.ts";
import { requestV2, type V2Request } from "./v2-client.ts";

const keys = 30_000;
const writesAtATime = 50;

const large = "x".repeat(1_400_000);
const requests: readonly (readonly [string, V2Request, number])[] = [
  ["a list", { method: "GET", path: "/v2/keys/many" }, 200],
  ["a sorted list", { method: "GET", path: "/v2/keys/?recursive=true&sorted=true" }, 200],
  ["a quorum list", { method: "GET", path: "/v2/keys/many?quorum=true" }, 200],
  ["a write while lists are frozen", { method: "PUT", path: "/v2/keys/many/k1", body: "value=" }, 200],
  ["a large value", { method: "PUT", path: "/v2/keys/large", body: `value=${large}` }, 201],
  ["many fields", { method: "PUT", path: "/v2/keys/k", body: "a&".repeat(200_000) }, 400],
  ["many invalid fields", { method: "PUT", path: "/v2/keys/k", body: ";&".repeat(200_000) }, 400],
  ["a deep key", { method: "PUT", path: `/v2/keys${"/a".repeat(200)}`, body: "value=" }, 201],
  ["too deep a key", { method: "PUT", path: `/v2/keys${"/b".repeat(201)}`, body: "value=" }, 400],
  ["deletion of a directory", { method: "DELETE", path: "/v2/keys/many?recursive=true" }, 200],
];

test("large trees do not block the event loop", async (t) => {
  const monitor = fileURLToPath(new URL("../hostile/hold-monitor.ts", import.meta.url));
  const nodeArgs = ["--import", monitor];
  const server = await TestServer.start("appliance", ["--enable-v2"], { nodeArgs });
  t.after(() => server.stop());
  const put = (n: number) =>
    requestV2(server.endpoint, { method: "PUT", path: `/v2/keys/many/k${n}`, body: "value=1&ttl=9999" });
  for (let n = 0; n < keys; n += writesAtATime) {
    await Promise.all(Array.from({ length: writesAtATime }, (_, place) => put(n + place)));
  }
  // The first time, code is compiled.
  for (const [, request] of requests.slice(0, 3)) await requestV2(server.endpoint, request);
  await server.request("worst hold of the start");
  for (const [what, request, wanted] of requests) {
    const { status } = await requestV2(server.endpoint, request);
    assert.equal(status, wanted, what);
    const heldMs = (await server.request("worst hold")) as number;
    t.diagnostic(`${what}: ${heldMs.toFixed(1)} ms`);
    assert.ok(heldMs < blockedMsMax, `${what} blocked it for ${heldMs} ms`);
  }
});
