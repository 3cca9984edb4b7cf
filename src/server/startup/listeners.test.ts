import assert from "node:assert/strict";
import { mkdtemp, rm, stat } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { ManualClock } from "../../platform/base/testing/manual-clock.ts";
import { resolveSettings } from "../../platform/config/index.ts";
import { Listeners } from "./listeners.ts";

const logger = { debug() {}, info() {}, warn() {}, error() {} };

test("URLs for HTTP only are listened on too", async () => {
  const directory = await mkdtemp(join(tmpdir(), "listeners-"));
  const urls = ["peer", "client", "http"].map((name) => `unix://${join(directory, name)}`);
  const resolution = await resolveSettings({
    argv: [
      `--listen-peer-urls=${urls[0]}`,
      `--listen-client-urls=${urls[1]}`,
      "--advertise-client-urls=http://127.0.0.1:1",
      `--listen-client-http-urls=${urls[2]}`,
    ],
    env: {},
    readFile: async () => Buffer.alloc(0),
  });
  assert.ok(resolution.kind === "run");
  const listeners = await Listeners.bind(resolution.settings, { clock: new ManualClock(), logger });
  assert.ok((await stat(join(directory, "http"))).isSocket());
  await listeners.close(0);
  await listeners.closePeers();
  await rm(directory, { recursive: true });
});
