import assert from "node:assert/strict";
import type { IncomingMessage } from "node:http";
import { createInterface } from "node:readline";
import { readMetric } from "../../support/read-metric.ts";
import { openV2, requestV2 } from "./v2-client.ts";

function withoutTimes(line: string): string {
  return line.replace(/"expiration":"[^"]*"/g, '"expiration":""').replace(/"ttl":\d+/g, '"ttl":0');
}

/** Lines up to one that contains the text, or the end. */
export async function linesUntil(response: IncomingMessage, text: string): Promise<readonly string[]> {
  const lines: string[] = [];
  for await (const line of createInterface({ input: response })) {
    lines.push(withoutTimes(line));
    if (line.includes(text)) break;
  }
  response.destroy();
  return lines;
}

/**
 * Writes a key with a TTL of one second, and checks that a waiting client is notified of its expiry.
 * @returns the milliseconds until then
 */
export async function watchExpiry(endpoint: string): Promise<number> {
  const path = "/v2/keys/short?wait=true&stream=true";
  const response = await openV2(endpoint, { method: "GET", path });
  const startMs = performance.now();
  await requestV2(endpoint, { method: "PUT", path: "/v2/keys/short", body: "value=x&ttl=1" });
  const lines = await linesUntil(response, '"expire"');
  const tookMs = performance.now() - startMs;
  assert.deepEqual(
    lines.map((line) => JSON.parse(line).action),
    ["set", "expire", "expire"].slice(0, lines.length),
  );
  const { status } = await requestV2(endpoint, { method: "GET", path: "/v2/keys/short" });
  assert.equal(status, 404);
  return tookMs;
}

/** Writes until the server closes a stream that is not read. `grownBytes` is the growth of its resident memory. */
export async function overflowStream(endpoint: string): Promise<{ writtenBytes: number; grownBytes: number }> {
  const residentBytes = () => readMetric(endpoint, "process_resident_memory_bytes");
  const path = "/v2/keys/stuck?wait=true&stream=true";
  const response = await openV2(endpoint, { method: "GET", path });
  response.pause();
  const stats = async (): Promise<number> => {
    const { body } = await requestV2(endpoint, { method: "GET", path: "/v2/stats/store" });
    return JSON.parse(body).watchers;
  };
  assert.equal(await stats(), 1);
  const large = "x".repeat(100_000);
  let writes = 0;
  const before = await residentBytes();
  while ((await stats()) > 0) {
    assert.ok(writes++ < 2_000);
    await requestV2(endpoint, { method: "PUT", path: "/v2/keys/stuck", body: `value=${large}` });
  }
  const grownBytes = (await residentBytes()) - before;
  response.destroy();
  return { writtenBytes: writes * large.length, grownBytes };
}
