// --dial-timeout=0s waits for a connection without a limit. Without a timer, the process once had nothing to wait for,
// and exited with 0.
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { stat } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { promisify } from "node:util";
import { ownCommand } from "../../support/own-command.ts";
import { TestServer } from "../../support/server.ts";
import { temporaryDirectory } from "../../support/temporary-directory.ts";

const [program, ...own] = ownCommand("etcdctl");

test("without a timeout for connecting, streaming commands work", async (t) => {
  const server = await TestServer.start("appliance");
  t.after(() => server.stop());
  const etcdctl = async (...args: readonly string[]): Promise<string> => {
    const flags = ["--endpoints", `${server.endpoint},,`, "--dial-timeout=0s"];
    const argv = [...own, ...flags, ...args];
    return (await promisify(execFile)(program, argv)).stdout;
  };
  const file = join(await temporaryDirectory(t), "snapshot.db");
  await etcdctl("snapshot", "save", file);
  assert.ok((await stat(file)).size > 0);
  assert.match(await etcdctl("lock", "l", "echo", "held"), /^held$/m);
});
