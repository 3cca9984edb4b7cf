// Goal: large JSON does not block the event loop. Method: as test/server/hostile/event-loop.timing.test.ts, whose
// monitor counts CPU time of the main thread from one iteration to the next.
import assert from "node:assert/strict";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { TestServer } from "../../support/server.ts";
import { blockedMsMax } from "../hostile/blocking-meter.ts";
import { requestJson } from "./json-client.ts";

const keys = 50_000;
const keysPerTransaction = 100;

const base64 = (text: string) => Buffer.from(text).toString("base64");
const everything = { key: "AA==", range_end: "AA==" };

function puts(from: number): string {
  const success = Array.from({ length: keysPerTransaction }, (_, n) => ({
    request_put: { key: base64(`key ${from + n}`), value: base64("value") },
  }));
  return JSON.stringify({ success });
}

/** 30,000 ranges, of which the server accepts no more than a transaction may have. */
const tooManyOperations = JSON.stringify({
  success: Array.from({ length: 30_000 }, (_, n) => ({ request_range: { key: base64(`${n}`) } })),
});

const requests: readonly (readonly [string, string, string, number])[] = [
  ["a range of all keys", "kv/range", JSON.stringify(everything), 200],
  ["a transaction of too many operations", "kv/txn", tooManyOperations, 400],
  ["an unknown field", "kv/range", `{"key":"YQ==","x":[${"1,".repeat(2_000_000)}1]}`, 200],
  ["a value of 1.4 MB", "kv/put", JSON.stringify({ key: "YQ==", value: "a".repeat(1_400_000) }), 200],
];

test("large JSON does not block the event loop", async (t) => {
  const monitor = fileURLToPath(new URL("../hostile/hold-monitor.ts", import.meta.url));
  const server = await TestServer.start("appliance", [], { nodeArgs: ["--import", monitor] });
  t.after(() => server.stop());
  const send = (path: string, body: string) => requestJson(server.endpoint, { path: `/v3/${path}`, body });
  for (let from = 0; from < keys; from += keysPerTransaction) await send("kv/txn", puts(from));
  // The first time, code is compiled.
  for (const [, path, body] of requests) await send(path, body);
  await server.request("worst hold of the start");
  for (const [what, path, body, wanted] of requests) {
    const { status } = await send(path, body);
    assert.equal(status, wanted, what);
    const heldMs = (await server.request("worst hold")) as number;
    t.diagnostic(`${what}: ${heldMs.toFixed(1)} ms`);
    assert.ok(heldMs < blockedMsMax, `${what} blocked it for ${heldMs} ms`);
  }
});
