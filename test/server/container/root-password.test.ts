import assert from "node:assert/strict";
import { test } from "node:test";
import { runEtcdctl } from "../../../src/bin/etcdctl/commands.ts";
import { fakeIo } from "../../../src/platform/cli/testing/fake-io.ts";
import { rootPasswordVariable } from "../../../src/server/startup/require-logins.ts";
import { freeAddress } from "../../support/addresses.ts";
import { EtcdProcess, loneMemberFlags } from "../../support/etcd-process.ts";
import { getText } from "../../support/get-text.ts";
import { ownCommand } from "../../support/own-command.ts";
import { temporaryDirectory } from "../../support/temporary-directory.ts";

test("a container's root password replaces that of the data, unless authentication is enabled", async (t) => {
  const endpoint = await freeAddress();
  const flags = [...loneMemberFlags(endpoint, await freeAddress()), "--data-dir", await temporaryDirectory(t)];
  const ctl = async (command: string): Promise<void> => {
    const io = fakeIo({ stdin: "" });
    const options = ["--endpoints", endpoint, "--dial-timeout=60s", "--command-timeout=60s"];
    if ((await runEtcdctl([...options, ...command.split(" ")], io)) !== 0) throw new Error(io.stderrText);
  };
  const withMember = async (password: string, use: () => Promise<void>): Promise<void> => {
    const env = { [rootPasswordVariable]: password };
    const member = new EtcdProcess([...ownCommand("etcd"), ...flags, "--bcrypt-cost=4"], { env });
    try {
      await member.waitUntilReady(async () => (await getText(`http://${endpoint}/health`))?.status === 200);
      await use();
    } finally {
      await member.kill();
    }
  };
  await withMember("", () => ctl("user add root --no-password"));
  await withMember("one", () => ctl("auth disable --user root:one"));
  await withMember("two", () => assert.rejects(ctl("user list --user root:one"), /authentication failed/));
  await withMember("three", () => ctl("user list --user root:two"));
});
