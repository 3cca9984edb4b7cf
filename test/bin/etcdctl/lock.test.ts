// `lock` and `elect` end when they lose their ownership, and not before.
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { type TestContext, test } from "node:test";
import { CuttingProxy } from "../../../src/client/core/testing/cutting-proxy.ts";
import { Client } from "../../../src/client/library/index.ts";
import { eventually } from "../../support/cluster/eventually.ts";
import { ownCommand } from "../../support/own-command.ts";
import { TestServer } from "../../support/server.ts";

const [program, ...own] = ownCommand("etcdctl");

async function start(t: TestContext, args: readonly string[]) {
  const server = await TestServer.start("appliance");
  const link = await CuttingProxy.start(t, server.endpoint);
  const client = new Client({ endpoints: server.endpoint });
  const child = spawn(program, [...own, "--endpoints", link.endpoint, ...args]);
  t.after(async () => {
    child.kill("SIGKILL");
    for (const stream of [child.stdout, child.stderr]) stream.destroy();
    await client.close();
    await server.stop();
  });
  const output = { text: "" };
  for (const stream of [child.stdout, child.stderr]) {
    stream.on("data", (bytes) => {
      output.text += bytes;
    });
  }
  const exit = once(child, "close").then(([code]) => code);
  await once(child.stdout, "data");
  return { link, client, output, exit };
}

function isRunning(pid: string): boolean {
  try {
    return !/\) [ZX] /.test(readFileSync(`/proc/${pid}/stat`, "latin1"));
  } catch {
    return false;
  }
}

test("a command and its descendants are stopped before the next client gets the lock", async (t) => {
  // They ignore SIGTERM. One has lost its parent, and one its environment.
  const script = `trap '' TERM; orphan=$(sleep 60 >/dev/null & echo $!); env -i sleep 60 & echo $$ $orphan $!; wait`;
  const { link, client, output, exit } = await start(t, ["lock", "--ttl=5", "job", "--", "sh", "-c", script]);
  const pids = output.text.trim().split(" ");
  assert.deepEqual(pids.map(isRunning), [true, true, true]);
  link.refuses = true;
  link.cut();
  await client.lock("job", () => assert.deepEqual(pids.filter(isRunning), []));
  assert.equal(await exit, 1);
  assert.match(output.text, /session expired: the lock was lost/);
});

test("a command survives a lost connection, and gets SIGTERM when its key is deleted", async (t) => {
  const script = "trap 'echo terminated; exit 0' TERM; echo $$; sleep 60 & wait";
  const { link, client, output, exit } = await start(t, ["lock", "--ttl=60", "job", "--", "sh", "-c", script]);
  const { accepted } = link;
  link.cut();
  await eventually("it reconnects", async () => link.accepted > accepted);
  assert.deepEqual([await client.tryLock("job"), isRunning(output.text.split("\n")[0]!)], [undefined, true]);
  await client.delete({ prefix: "job/" });
  assert.equal(await exit, 1);
  assert.match(output.text, /^terminated\n.*the lock was lost/m);
});

for (const args of [
  ["lock", "job"],
  ["elect", "job", "me"],
]) {
  test(`${args.join(" ")} fails when its key is deleted`, async (t) => {
    const { client, output, exit } = await start(t, args);
    await client.delete({ prefix: "job/" });
    assert.equal(await exit, 1);
    assert.match(output.text, /session expired/);
  });
}

test("the library's lock fails if its function has blocked the event loop for longer than the TTL", async (t) => {
  const server = await TestServer.start("appliance");
  t.after(() => server.stop());
  await using client = new Client({ endpoints: server.endpoint });
  const block = () => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 2_100);
  await assert.rejects(client.lock("job", block, { ttlSeconds: 2 }), { code: "OWNERSHIP_LOST" });
  assert.equal(await client.lock("job", (_, lock) => lock.release().then(() => "released")), "released");
});
