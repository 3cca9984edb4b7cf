// cgroup v2 charges socket buffers to the memory limit. User-mode Linux provides it on any host, and without root.
// @weight core
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { shellQuote } from "../../src/platform/base/shell-quote.ts";
import { runCommand } from "../support/command.ts";
import { ownCommand } from "../support/own-command.ts";
import { compileLibrary, hasCompiler, noCompiler } from "../support/preload-library.ts";
import { skipOutsideCi } from "../support/skip.ts";
import { temporaryDirectory } from "../support/temporary-directory.ts";

const kernel = "/usr/bin/linux.uml";

test("a member with 256 MiB survives 500 watchers that do not read, and serves one that does", async (t) => {
  if (process.arch !== "x64") return t.skip("user-mode Linux needs x64");
  if (!existsSync(kernel)) return skipOutsideCi(t, "user-mode-linux is not installed");
  if (!hasCompiler()) return skipOutsideCi(t, noCompiler);
  const directory = await temporaryDirectory(t);
  const guest = [process.execPath, join(import.meta.dirname, "cgroup-v2-guest.ts")];
  // The guest has its own timeout, because killing the kernel would leave its helper processes behind.
  const script = `#!/bin/sh
export PATH=/usr/sbin:/usr/bin:/sbin:/bin
mount -t proc proc /proc; mount -t sysfs sys /sys; mount -t cgroup2 cgroup /sys/fs/cgroup; mount -t tmpfs run /run
ip link set lo up
ulimit -n 10000
timeout 400 ${[...guest, ...ownCommand("etcd")].map(shellQuote).join(" ")}
echo o >/proc/sysrq-trigger
sleep 60
`;
  await writeFile(join(directory, "init"), script, { mode: 0o755 });
  const boot = ["mem=2G", "rootfstype=hostfs", "ro", "quiet", "con=null", "con0=null,fd:1"];
  const args = [...boot, `uml_dir=${directory}`, `init=${directory}/init`];
  const env = { TMPDIR: directory, LD_PRELOAD: compileLibrary(join(import.meta.dirname, "pad-xstate.c"), directory) };
  const { stdout, stderr } = await runCommand(kernel, args, { env, timeoutMs: 500_000 });
  const result = /survived.*/.exec(stdout);
  assert.ok(result, `${stdout}\n${stderr}`);
  t.diagnostic(result[0]);
});
