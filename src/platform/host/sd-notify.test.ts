import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { test } from "node:test";
import { requireUpstream } from "../../../test/support/upstream.ts";
import type { Logger } from "../base/index.ts";
import { ManualClock } from "../base/testing/manual-clock.ts";
import { SystemdNotify } from "./sd-notify.ts";

function recorder() {
  const sent: string[] = [];
  const warnings: string[] = [];
  const log: Logger = { debug: () => {}, info: () => {}, warn: (msg) => warnings.push(msg), error: () => {} };
  const load = () => ({ sendState: (state: string) => sent.push(state) });
  return { sent, warnings, log, load, clock: new ManualClock(), pid: 42 };
}

test("without a service manager nothing is loaded or sent", () => {
  const deps = recorder();
  const load = () => assert.fail("must not load");
  const notify = new SystemdNotify({ ...deps, load, env: {} });
  notify.ready("serving");
  notify.startWatchdog(() => true);
  assert.equal(deps.clock.pendingTimers, 0);
  assert.deepEqual(deps.warnings, []);
});

test("a missing native module is one warning, no error", () => {
  const deps = recorder();
  const load = () => {
    throw new Error("Cannot find module 'sd-notify'\nRequire stack: ...");
  };
  const notify = new SystemdNotify({ ...deps, load, env: { NOTIFY_SOCKET: "/run/notify" } });
  notify.ready("serving");
  notify.stopping("stopping");
  assert.equal(deps.warnings.length, 1);
});

test("a status cannot contain a second message", () => {
  const deps = recorder();
  const notify = new SystemdNotify({ ...deps, env: { NOTIFY_SOCKET: "/run/notify" } });
  notify.status("leader\nMAINPID=1\r\0FDSTORE=1");
  assert.deepEqual(deps.sent, ["STATUS=leader MAINPID=1 FDSTORE=1"]);
});

test("a status reported during the stop does not hide the stop", () => {
  const deps = recorder();
  const notify = new SystemdNotify({ ...deps, env: { NOTIFY_SOCKET: "/run/notify" } });
  notify.stopping("stopping");
  notify.status("leader");
  assert.deepEqual(deps.sent, ["STOPPING=1\nSTATUS=stopping"]);
});

test("the watchdog is pinged at half its interval while the process is alive", async () => {
  const deps = recorder();
  const env = { NOTIFY_SOCKET: "/run/notify", WATCHDOG_USEC: "2000000", WATCHDOG_PID: "42" };
  const notify = new SystemdNotify({ ...deps, env });
  let alive = true;
  notify.startWatchdog(() => alive);
  await deps.clock.advance(2_000);
  assert.equal(deps.sent.length, 3);
  alive = false;
  await deps.clock.advance(5_000);
  assert.equal(deps.sent.length, 3, "a stuck process stops pinging");
  alive = true;
  await deps.clock.advance(1_000);
  assert.equal(deps.sent.length, 4);
  notify.close();
  assert.equal(deps.clock.pendingTimers, 0);
});

test("a watchdog meant for another process is not pinged", () => {
  const deps = recorder();
  const env = { NOTIFY_SOCKET: "/run/notify", WATCHDOG_USEC: "2000000", WATCHDOG_PID: "1" };
  const notify = new SystemdNotify({ ...deps, env });
  assert.equal(notify.watchdogMs, undefined);
});

/** Node has no unix datagrams: a few lines of Python listen instead of systemd. */
const listenerScript = `
import socket, sys
s = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
s.bind(sys.argv[1])
print("bound", flush=True)
for _ in range(3):
    print(repr(s.recv(4096).decode()), flush=True)
`;

test("systemd's socket receives ready, watchdog and stopping", async (t) => {
  const python = requireUpstream(t, "python3");
  if (python === undefined) return;
  const directory = mkdtempSync(join(tmpdir(), "etcd-notify-"));
  t.after(() => rmSync(directory, { recursive: true }));
  const path = join(directory, "notify.sock");
  const listener = spawn(python, ["-c", listenerScript, path], { stdio: ["ignore", "pipe", "inherit"] });
  const lines = createInterface(listener.stdout)[Symbol.asyncIterator]();
  assert.equal((await lines.next()).value, "bound");

  const script = `
    const { SystemdNotify, RealClock } = await import(${JSON.stringify(new URL("index.ts", import.meta.url).href)});
    const notify = new SystemdNotify({
      clock: new RealClock(), log: console, env: process.env, pid: process.pid });
    notify.ready("serving");
    notify.startWatchdog(() => true);
    notify.stopping("closing");
    notify.close();
  `;
  const env = { ...process.env, NOTIFY_SOCKET: path, WATCHDOG_USEC: "60000000" };
  const child = spawn(process.execPath, ["--input-type=module", "-e", script], { env, stdio: "inherit" });
  const received: unknown[] = [];
  for (let i = 0; i < 3; i++) received.push((await lines.next()).value);
  assert.equal(await new Promise((resolve) => child.on("exit", resolve)), 0);
  assert.equal(received[0], "'READY=1\\nSTATUS=serving'");
  assert.equal(received[1], "'WATCHDOG=1'");
  assert.equal(received[2], "'STOPPING=1\\nSTATUS=closing'");
});
