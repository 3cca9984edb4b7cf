// What tests of other projects rely on: a member starts, and nothing of it is left afterwards.
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { readdir } from "node:fs/promises";
import { connect } from "node:net";
import { dirname } from "node:path";
import { test } from "node:test";
import { nextOutput } from "../../../test/support/child-process.ts";
import { temporaryDirectory } from "../../../test/support/temporary-directory.ts";
import { Client } from "../library/index.ts";
import { startEtcd } from "./index.ts";

/** Whether a server listens at the endpoint. */
async function isServed(endpoint: string): Promise<boolean> {
  const { hostname, port } = new URL(endpoint);
  const socket = connect(Number(port), hostname);
  const isOpen = await once(socket, "connect").then(
    () => true,
    () => false,
  );
  socket.destroy();
  return isOpen;
}

test("a member keeps its data across a restart, and leaves nothing when it stops", async () => {
  const etcd = await startEtcd();
  const client = new Client({ ...etcd.clientOptions, timeoutMs: 60_000 });
  await client.put("a", "1");
  await etcd.restart();
  assert.equal((await client.get("a"))?.value, "1");
  await client.close();
  const directory = dirname(/"data-dir":"([^"]+)"/.exec(etcd.log)![1]!);
  assert.ok(existsSync(directory));
  await etcd.stop();
  assert.deepEqual([existsSync(directory), await isServed(etcd.endpoint)], [false, false]);
});

test("members with TLS, a password and flags", async () => {
  await using etcd = await startEtcd({ tls: true, rootPassword: "pw", args: ["--max-txn-ops=1"] });
  await using client = new Client(etcd.clientOptions);
  await client.put("a", "1");
  assert.match(etcd.endpoint, /^https:/);
  await using stranger = new Client({ endpoints: etcd.endpoint, tls: etcd.clientOptions.tls });
  await assert.rejects(stranger.get("a"), { code: "UNAUTHENTICATED" });
});

test("a member that cannot start reports why", async () => {
  await assert.rejects(startEtcd({ args: ["--no-such-flag"] }), /did not start:\n.*no-such-flag/s);
});

test("a member exits with the process that started it, even if that was killed", async (t) => {
  const temporary = await temporaryDirectory(t);
  const script = `
    import { startEtcd } from ${JSON.stringify(new URL("index.ts", import.meta.url).href)};
    const etcd = await startEtcd();
    console.log(etcd.endpoint);
    setInterval(() => {}, 1_000);`;
  const args = ["--input-type=module", "--eval", script];
  const env = { ...process.env, TMPDIR: temporary };
  const parent = spawn(process.execPath, args, { env, stdio: ["ignore", "pipe", "inherit"] });
  const endpoint = (await nextOutput(parent.stdout)).trim();
  assert.ok(await isServed(endpoint));
  assert.equal((await readdir(temporary)).length, 1);
  parent.kill("SIGKILL");
  while ((await readdir(temporary)).length > 0 || (await isServed(endpoint))) {
    await new Promise((resolve) => setTimeout(resolve, 10));
  }
});
