// A fault that has no effect would let every test of it pass.

import assert from "node:assert/strict";
import { test } from "node:test";
import { Conversation } from "../../command.ts";
import { findPython } from "../../python.ts";
import { requireNamespaces } from "./ip.ts";
import { clientPort, type Link, Network } from "./network.ts";

const server = `
require("node:net")
  .createServer((socket) => socket.on("error", () => {}).pipe(socket))
  .listen(${clientPort}, () => console.log("listening"));`;

/** For each line "NUMBER new|old TIMEOUT", it echoes 25 KB, and prints the number and the duration or the error. */
const client = `
import socket, sys, time
for line in sys.stdin:
    number, connection, timeout = line.split()
    start = time.monotonic()
    try:
        if connection == "new":
            peer = socket.create_connection((sys.argv[1], ${clientPort}), float(timeout))
        peer.settimeout(float(timeout))
        peer.sendall(bytes(25000))
        peer.makefile("rb").read(25000)
        print(number, round(1000 * (time.monotonic() - start)), flush=True)
    except OSError as error:
        print(number, type(error).__name__, flush=True)`;

test("each fault of the network has its effect on a TCP connection", async (t) => {
  if (!requireNamespaces(t)) return;
  const network = await Network.create(2);
  t.after(() => network.dispose());
  await network.serveNames(t);
  const start = (host: number, command: readonly string[]) => {
    const [program, ...args] = [...network.host(host).launcher, ...command];
    const started = new Conversation(program!, args, { env: { RES_OPTIONS: "timeout:3 attempts:1" } });
    t.after(() => started.kill("SIGKILL"));
    return started;
  };
  await start(1, [process.execPath, "-e", server]).until(/listening/);
  const caller = start(2, [findPython(), "-c", client, network.host(1).name]);
  let calls = 0;
  const echo = async (connection: "new" | "old", timeoutSeconds = 20) => {
    const pattern = new RegExp(`^${++calls} (\\w+)\n`, "m");
    caller.say(`${calls} ${connection} ${timeoutSeconds}\n`);
    await caller.until(pattern);
    return pattern.exec(caller.stdout)![1]!;
  };
  const connectThen = async (link: Link) => {
    await network.heal();
    assert.match(await echo("new"), /^\d+$/);
    await network.around(1, link);
  };

  // These are lower bounds, which a busy machine cannot break.
  for (const link of [{ delayMs: 100 }, { megabitsPerSecond: 1 }]) {
    await connectThen(link);
    assert.ok(Number(await echo("old")) >= 200);
  }
  await connectThen({ loss: 1 });
  assert.deepEqual([await echo("old", 0.5), await echo("new", 0.5)], ["TimeoutError", "TimeoutError"]);
  await connectThen({ firewall: { connections: "all", action: "reject" } });
  assert.deepEqual([await echo("old"), await echo("new")], ["ConnectionResetError", "ConnectionRefusedError"]);
  await connectThen({ firewall: { connections: "established", action: "drop" } });
  assert.equal(await echo("old", 0.5), "TimeoutError");
  assert.match(await echo("new"), /^\d+$/);
  network.delayName(1, 250);
  assert.ok(Number(await echo("new")) >= 200);
  network.delayName(1, Number.POSITIVE_INFINITY);
  assert.equal(await echo("new"), "gaierror");
});
