import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { test } from "node:test";
import { setTimeout as pause } from "node:timers/promises";
import { requireUpstream } from "../../support/upstream.ts";
import { startFixture } from "./interrupted-clients.ts";

/** Servers disconnect a client at its fourth ping without a call. */
const fivePingsMs = 55_000;

test("a snapshot that fits into the window waits for a slow reader", async (t) => {
  if (requireUpstream(t, "etcd") === undefined) return;
  const reads = (["upstream", "appliance"] as const).map(async (kind) => {
    const { direct } = await startFixture(t, kind);
    for (const key of "abcdefgh") await direct.put(key, key.repeat(1_000_000));
    const chunks: Uint8Array[] = [];
    for await (const chunk of direct.maintenance.snapshot()) if (chunks.push(chunk) === 1) await pause(fivePingsMs);
    const file = Buffer.concat(chunks);
    assert.deepEqual(createHash("sha256").update(file.subarray(0, -32)).digest(), file.subarray(-32), kind);
  });
  await Promise.all(reads);
});
