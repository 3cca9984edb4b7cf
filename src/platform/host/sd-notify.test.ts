import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { createRequire } from "node:module";
import { join } from "node:path";
import { test } from "node:test";
import { skipOutsideCi } from "../../../test/support/skip.ts";
import { temporaryDirectory } from "../../../test/support/temporary-directory.ts";
import { requireUpstream } from "../../../test/support/upstream.ts";
import type { Logger } from "../base/index.ts";
import { ManualClock } from "../base/testing/manual-clock.ts";
import { SystemdNotify } from "./sd-notify.ts";

function recorder() {
  const sent: string[] = [];
  const warnings: string[] = [];
  const log: Logger = { debug: () => {}, info: () => {}, warn: (msg) => warnings.push(msg), error: () => {} };
  const load = () => ({ sendState: (state: string) => sent.push(state) });
  return { sent, warnings, log, load, clock: new ManualClock() };
}

test("without a service manager nothing is loaded or sent", () => {
  const deps = recorder();
  const load = () => assert.fail("must not load");
  const notify = new SystemdNotify({ ...deps, load, env: { WATCHDOG_USEC: "2000000" } });
  notify.ready("serving");
  notify.startWatchdog();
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
  const env = { NOTIFY_SOCKET: "/run/notify", WATCHDOG_USEC: "2000000" };
  const notify = new SystemdNotify({ ...deps, env });
  let alive = true;
  notify.startWatchdog().isAlive = () => alive;
  await deps.clock.advance(2_000);
  assert.equal(deps.sent.length, 3);
  alive = false;
  await deps.clock.advance(5_000);
  assert.equal(deps.sent.length, 3, "a stuck process stops pinging");
  alive = true;
  await deps.clock.advance(1_000);
  assert.equal(deps.sent.length, 4);
});

test("the watchdog is pinged also if the main process is a shell around this one", () => {
  const deps = recorder();
  const env = { NOTIFY_SOCKET: "/run/notify", WATCHDOG_USEC: "2000000", WATCHDOG_PID: "1" };
  new SystemdNotify({ ...deps, env }).startWatchdog();
  assert.deepEqual(deps.sent, ["WATCHDOG=1"]);
});

test("a unit without a watchdog gets no pings", () => {
  const deps = recorder();
  new SystemdNotify({ ...deps, env: { NOTIFY_SOCKET: "/run/notify" } }).startWatchdog();
  assert.deepEqual([deps.sent, deps.clock.pendingTimers], [[], 0]);
});

/** Node has no unix datagrams, so Python listens instead of systemd. It prints what a program has sent. */
const listenerScript = `
import socket, subprocess, sys
s = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
s.bind(sys.argv[1])
subprocess.run(sys.argv[2:], check=True)
s.setblocking(False)
for _ in range(3):
    print(repr(s.recv(4096).decode()))
`;

test("systemd's socket receives ready, watchdog and stopping", async (t) => {
  const python = requireUpstream(t, "python3");
  if (python === undefined) return;
  try {
    createRequire(import.meta.url)("sd-notify");
  } catch {
    return skipOutsideCi(t, "sd-notify is not compiled: apt-get install build-essential libsystemd-dev, then npm ci");
  }
  const path = join(await temporaryDirectory(t), "notify.sock");
  const script = `
    const { SystemdNotify, RealClock } = await import(${JSON.stringify(new URL("index.ts", import.meta.url).href)});
    const notify = new SystemdNotify({
      clock: new RealClock(), log: console, env: process.env });
    notify.ready("serving");
    notify.startWatchdog();
    notify.stopping("closing");
  `;
  const env = { ...process.env, NOTIFY_SOCKET: path, WATCHDOG_USEC: "60000000" };
  const args = ["-c", listenerScript, path, process.execPath, "--input-type=module", "-e", script];
  assert.deepEqual(execFileSync(python, args, { env, encoding: "utf8" }).trimEnd().split("\n"), [
    "'READY=1\\nSTATUS=serving'",
    "'WATCHDOG=1'",
    "'STOPPING=1\\nSTATUS=closing'",
  ]);
});
