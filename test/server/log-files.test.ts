import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { examineConfig } from "../../src/server/check-config/check-config.ts";
import { freeAddress } from "../support/addresses.ts";
import { loneMemberFlags } from "../support/etcd-process.ts";
import { temporaryDirectory } from "../support/temporary-directory.ts";
import { tryStart } from "./start-outcome.ts";

/** @param flags - "DIR" stands for a new directory. */
async function checkAndStart(t: TestContext, ...flags: readonly string[]) {
  const [cwd, address] = [await temporaryDirectory(t), await freeAddress()];
  const given = ["--data-dir=DIR/data", ...flags].map((flag) => flag.replace("DIR", cwd));
  const argv = [...loneMemberFlags(address, await freeAddress()), ...given];
  const { exitCode } = await examineConfig("text", { argv, env: {}, readFile });
  const { hasStarted, output } = await tryStart(argv, { cwd, address });
  assert.equal(exitCode === 0, hasStarted, output);
  return { output, has: (name: string) => existsSync(join(cwd, name)) };
}

test("rotation creates the directory of the log", async (t) => {
  assert.ok((await checkAndStart(t, "--enable-log-rotation", "--log-outputs=DIR/a/b/log")).has("a/b/log"));
});

test("an output may be a file URL", async (t) => {
  assert.ok((await checkAndStart(t, "--log-outputs=file://localhostDIR/the%20log")).has("the log"));
});

test("a log that cannot be opened is one line on standard error, and --check-config reports it", async (t) => {
  const { output } = await checkAndStart(t, "--log-outputs=DIR/missing/log");
  assert.match(output, /^.*Cannot open log file .*\(--log-outputs\).*\n$/);
});
