import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { constants } from "node:os";
import { test } from "node:test";
import { freeAddress } from "../support/addresses.ts";
import { EtcdProcess, loneMemberFlags } from "../support/etcd-process.ts";
import { getText } from "../support/get-text.ts";
import { ownCommand } from "../support/own-command.ts";
import { temporaryDirectory } from "../support/temporary-directory.ts";

test("a member survives SIGUSR1, and has no handler that could open the debugger", async (t) => {
  const client = await freeAddress();
  const flags = ["--data-dir", await temporaryDirectory(t), ...loneMemberFlags(client, await freeAddress())];
  const member = new EtcdProcess([...ownCommand("etcd"), ...flags]);
  const isHealthy = async () => (await getText(`http://${client}/health`))?.status === 200;
  try {
    await member.waitUntilReady(isHealthy);
    const caught = /^SigCgt:\s*(\w+)/m.exec(readFileSync(`/proc/${member.child.pid}/status`, "utf8"))![1];
    assert.equal(BigInt(`0x${caught}`) & (1n << BigInt(constants.signals.SIGUSR1 - 1)), 0n);
    member.child.kill("SIGUSR1");
    await member.waitUntilReady(isHealthy);
  } finally {
    await member.kill();
  }
});
