// The main file of the single executable in the tarball, which is etcd, etcdctl or etcdutl depending on its name. See
// docs/internals/decisions/0009-build-layout.md.

import { writeFileSync } from "node:fs";
import { getAssetKeys, getRawAsset } from "node:sea";
import { chooseProgram } from "./executable/choose-program.ts";
import { EmbeddedModules } from "./executable/embedded-modules.ts";
import { leaveNodeVariables, tuneRuntime } from "./executable/prepare-process.ts";

function main(): void {
  leaveNodeVariables();
  const { execPath, argv0, env } = process;
  const chosen = chooseProgram({ execPath, argv0, requested: env.APPLIANCE_PROGRAM });
  delete env.APPLIANCE_PROGRAM;
  if (chosen === undefined) {
    const advice = "give it a name that contains etcd, etcdctl or etcdutl, or set APPLIANCE_PROGRAM to one of these";
    process.stderr.write(`Cannot tell which program ${execPath} is: ${advice}\n`);
    process.exitCode = 1;
    return;
  }
  // This restores the process name, which Node has changed. A failure is ignored, because /proc may be missing, or
  // read-only in a sandbox.
  try {
    writeFileSync("/proc/self/comm", chosen.processName);
  } catch {}
  tuneRuntime();
  const names = new Set(getAssetKeys());
  const read = (name: string): Buffer | undefined => (names.has(name) ? Buffer.from(getRawAsset(name)) : undefined);
  new EmbeddedModules(read).load(`${chosen.program}.code`);
}

main();
