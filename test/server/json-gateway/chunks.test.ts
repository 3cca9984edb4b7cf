// Goal: over HTTP/1.1 each message of a stream is one chunk, whatever its size, as with upstream etcd. OpenStack's
// client and etcd3-py parse every chunk as one message.
import assert from "node:assert/strict";
import { test } from "node:test";
import { startProxiedServer } from "../../proxy/reverse/support/proxied-server.ts";
import { requireUpstream } from "../../support/upstream.ts";
import { requestJson } from "./json-client.ts";
import { postHead, rawConnection } from "./raw-http.ts";

const base64 = (text: string) => Buffer.from(text).toString("base64");
const valueBytes = [10, 70_000, 1_000_000, 10];
/** Their requests fit into upstream's first read of 512 bytes. It discards the rest of the body once it responds. */
const watchCount = 10;

function watchRequest(watches: readonly object[]): string {
  const body = watches.map((watch) => JSON.stringify({ create_request: watch })).join("");
  return postHead("/v3/watch", `Content-Length: ${body.length}`) + body;
}

/** The chunks of a streamed response, up to the first one that contains `last`. */
async function readChunks(endpoint: string, request: string, last: string): Promise<string[]> {
  const { socket, until } = rawConnection(endpoint);
  socket.write(request);
  const text = await until(new RegExp(`${last}.*\\n?\\r\\n`));
  socket.destroy();
  // JSON has no carriage returns, so the lines after the head are sizes and chunks in turn.
  const lines = text.slice(text.indexOf("\r\n\r\n") + 4).split("\r\n");
  return lines.filter((line, at) => at % 2 === 1 && line.trim() !== "");
}

for (const kind of ["appliance", "upstream"] as const) {
  test(`each watch message of ${kind} is one chunk, also through the proxy`, async (t) => {
    if (kind === "upstream" && !requireUpstream(t, "etcd")) return;
    const { server, proxy } = await startProxiedServer(t, kind);
    for (const bytes of valueBytes) {
      const body = JSON.stringify({ key: base64("k"), value: base64("x".repeat(bytes)) });
      await requestJson(server.endpoint, { path: "/v3/kv/put", body });
    }
    for (const endpoint of [server.endpoint, proxy.endpoint]) {
      const history = { key: base64("k"), start_revision: 1 };
      const chunks = await readChunks(endpoint, watchRequest([history]), `"version":"${valueBytes.length}"`);
      const events = chunks.flatMap((chunk) => JSON.parse(chunk).result.events ?? []);
      assert.deepEqual(
        events.map(({ kv }) => Buffer.from(kv.value, "base64").length),
        valueBytes,
      );

      // Small messages that are ready at the same time must not share a chunk.
      const watches = Array(watchCount).fill({ key: base64("k") });
      const created = await readChunks(endpoint, watchRequest(watches), `"watch_id":"${watchCount - 1}"`);
      assert.deepEqual(
        created.map((chunk) => JSON.parse(chunk).result.created),
        Array(watchCount).fill(true),
      );
    }
  });
}

test("each event of a streamed v2 wait is one chunk, also through the proxy", async (t) => {
  const { server, proxy } = await startProxiedServer(t, "appliance", { args: ["--enable-v2"] });
  const values = ["1", "2", "3", "x".repeat(200_000), "last"];
  for (const value of values) {
    const body = new URLSearchParams({ value });
    const response = await fetch(`http://${server.endpoint}/v2/keys/k`, { method: "PUT", body });
    assert.ok(response.ok, await response.text());
  }
  const request = "GET /v2/keys/k?wait=true&stream=true&waitIndex=1 HTTP/1.1\r\nHost: localhost\r\n\r\n";
  for (const endpoint of [server.endpoint, proxy.endpoint]) {
    const chunks = await readChunks(endpoint, request, '"value":"last"');
    assert.deepEqual(
      chunks.map((chunk) => JSON.parse(chunk).node.value),
      values,
    );
  }
});
