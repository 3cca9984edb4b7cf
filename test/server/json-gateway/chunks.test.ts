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

/** The chunks of a watch stream, up to the first one that contains `last`. */
async function readChunks(endpoint: string, watches: readonly object[], last: string): Promise<string[]> {
  const { socket, until } = rawConnection(endpoint);
  const body = watches.map((watch) => JSON.stringify({ create_request: watch })).join("");
  socket.write(postHead("/v3/watch", `Content-Length: ${body.length}`) + body);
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
      const chunks = await readChunks(endpoint, [history], `"version":"${valueBytes.length}"`);
      const events = chunks.flatMap((chunk) => JSON.parse(chunk).result.events ?? []);
      assert.deepEqual(
        events.map(({ kv }) => Buffer.from(kv.value, "base64").length),
        valueBytes,
      );

      // Small messages that are ready at the same time must not share a chunk.
      const watches = Array(watchCount).fill({ key: base64("k") });
      const created = await readChunks(endpoint, watches, `"watch_id":"${watchCount - 1}"`);
      assert.deepEqual(
        created.map((chunk) => JSON.parse(chunk).result.created),
        Array(watchCount).fill(true),
      );
    }
  });
}
