import assert from "node:assert/strict";
import { mkdtempSync, rmSync } from "node:fs";
import { createServer } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { ManualClock } from "../../../platform/base/testing/manual-clock.ts";
import { until } from "../testing/test-peer.ts";
import { exchange, peerDialer, peerUrl } from "./client.ts";

const options = { method: "GET", headers: {}, timeoutMs: 1_000, responseBytesMax: 100 } as const;

function deps(t: TestContext) {
  const { dial, close } = peerDialer();
  t.after(close);
  return { dial, clock: new ManualClock() };
}

/** An HTTP server at a free port or at `listen`; returns its base URL. */
async function serve(t: TestContext, answer: (path: string) => string, host = "127.0.0.1") {
  const server = createServer((request, response) => response.end(answer(request.url ?? "")));
  t.after(() => {
    server.closeAllConnections();
    server.close();
  });
  await new Promise<void>((resolve) => server.listen({ port: 0, host }, resolve));
  const address = server.address();
  assert.ok(address !== null && typeof address === "object");
  return `http://${host.includes(":") ? `[${host}]` : host}:${address.port}`;
}

test("a response of limited size is read, also from IPv6 addresses", async (t) => {
  for (const host of ["127.0.0.1", "::1"]) {
    const url = await serve(t, (path) => `at ${path}`, host);
    const response = await exchange(deps(t), new URL("/here", url), options);
    assert.deepEqual([response.status, String(response.body)], [200, "at /here"]);
  }
});

test("a unix socket is dialled by its name", async (t) => {
  const dir = mkdtempSync(join(tmpdir(), "peer-unix-"));
  t.after(() => rmSync(dir, { recursive: true }));
  const path = join(dir, "Member 1.sock:0");
  const server = createServer((request, response) => response.end(`at ${request.url}`));
  await new Promise<void>((resolve) => server.listen(path, resolve));
  t.after(() => {
    server.closeAllConnections();
    server.close();
  });
  const response = await exchange(deps(t), peerUrl(`unix://${path}`, "/here"), options);
  assert.equal(String(response.body), "at /here");
});

test("a response that is too long or too late is an error that names the URL", async (t) => {
  const url = await serve(t, () => "x".repeat(101));
  const long = exchange(deps(t), new URL("/long", url), options);
  await assert.rejects(long, /GET http:.*\/long: the response exceeds 100 bytes/);
  const { dial, clock } = deps(t);
  const hung = createServer(() => {});
  t.after(() => {
    hung.closeAllConnections();
    hung.close();
  });
  await new Promise<void>((resolve) => hung.listen(0, "127.0.0.1", resolve));
  const address = hung.address();
  assert.ok(address !== null && typeof address === "object");
  let failure = "";
  exchange({ dial, clock }, new URL(`http://127.0.0.1:${address.port}/hung`), options).catch((error: Error) => {
    failure = error.message;
  });
  await until("it gives up", () => {
    void clock.advance(100);
    return failure !== "";
  });
  assert.match(failure, /\/hung: no response within 1000 ms/);
});
