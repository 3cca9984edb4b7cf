// The container's entry program, outside a container: only cases that exit before it executes the server.
import assert from "node:assert/strict";
import { readdir } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { freeAddress } from "../../support/addresses.ts";
import { runCommand } from "../../support/command.ts";
import { loneMemberFlags } from "../../support/etcd-process.ts";
import { temporaryDirectory } from "../../support/temporary-directory.ts";

const entry = join(import.meta.dirname, "../../../src/bin/enter-container.ts");

test("without a required root password, it exits before it touches the data", async (t) => {
  const directory = await temporaryDirectory(t);
  const env = { ALLOW_NONE_AUTHENTICATION: "no", ETCD_ROOT_PASSWORD: "", ETCD_DATA_DIR: join(directory, "data") };
  const flags = loneMemberFlags(await freeAddress(), await freeAddress());
  const { exit, stderr } = await runCommand(process.execPath, [entry, ...flags], { env });
  assert.equal(exit, 1);
  assert.match(stderr, /"fatal".*ETCD_ROOT_PASSWORD is empty or not set/);
  assert.deepEqual(await readdir(directory), []);
});
