import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { test } from "node:test";
import { freeAddress } from "../test/support/addresses.ts";
import { temporaryDirectory } from "../test/support/temporary-directory.ts";
import { createTerminalLog, isLogConfigured } from "./terminal-log.ts";

test("on a terminal, npm start prints where the member is, and Ctrl-C stops it", async (t) => {
  const directory = await temporaryDirectory(t);
  const [url, peerUrl] = [`http://${await freeAddress()}`, `http://${await freeAddress()}`];
  const flags = `--listen-client-urls ${url} --advertise-client-urls ${url} --listen-peer-urls ${peerUrl}`;
  const command = `exec "${process.execPath}" "${join(import.meta.dirname, "run.mjs")}" start ${flags}`;
  const env = { PATH: process.env.PATH, INIT_CWD: directory };
  // This program of util-linux runs a command on a pseudo-terminal.
  const terminal = spawn("script", ["--quiet", "--return", "--command", command, "/dev/null"], { env });
  const closed = once(terminal, "close");
  t.after(() => terminal.kill());
  const lines: string[] = [];
  for await (const line of createInterface({ input: terminal.stdout })) {
    // A busy machine may cause warnings.
    if (!line.startsWith("warn: ")) lines.push(line);
    if (line.startsWith("Stop it")) break;
  }
  assert.deepEqual(lines.slice(0, -1), [
    `The member is ready at ${url}`,
    `Data directory: ${directory}/default.etcd`,
    `Try: curl ${url}/health`,
  ]);
  assert.ok((await fetch(`${url}/health`)).ok);
  terminal.stdout.resume();
  terminal.stdin.write("\x03");
  await closed;
  await assert.rejects(fetch(`${url}/health`));
});

test("warnings, errors and other output are never hidden", () => {
  const format = createTerminalLog("/");
  const line = JSON.stringify({ level: "fatal", ts: "now", caller: "a.ts", msg: "cannot listen", error: "in use" });
  assert.deepEqual(format(line), ['fatal: cannot listen error="in use"']);
  for (const other of ["Usage:", "", "7", "null", '{"a":1}']) assert.deepEqual(format(other), [other]);
});

test("a log that is configured is shown as it is", () => {
  assert.ok(!isLogConfigured(["--name", "a"], { ETCD_NAME: "a" }));
  for (const flag of ["--log-level=info", "-debug", "--config-file"]) assert.ok(isLogConfigured([flag], {}));
  assert.ok(isLogConfigured([], { ETCD_LOG_FORMAT: "json" }));
});
