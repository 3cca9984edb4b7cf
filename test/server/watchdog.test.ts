// Every kind of server pings systemd's watchdog from its first moment. test/appliance/sections/watchdog has a real one.
import assert from "node:assert/strict";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { DatagramReceiver } from "../../src/platform/host/testing/datagram-receiver.ts";
import { freeAddress } from "../support/addresses.ts";
import { EtcdProcess, loneMemberFlags } from "../support/etcd-process.ts";
import { ownCommand } from "../support/own-command.ts";
import { temporaryDirectory } from "../support/temporary-directory.ts";

const ping = "WATCHDOG=1";

/**
 * Starts etcd as a child of a unit's main process.
 * @returns its messages, once it has sent one that matches `state`, and two pings after that
 */
async function collectMessages(
  t: TestContext,
  { args, state, env = {} }: { readonly args: readonly string[]; readonly state: RegExp; readonly env?: object },
): Promise<string[]> {
  const receiver = new DatagramReceiver(join(await temporaryDirectory(t), "notify"));
  const unit = { NOTIFY_SOCKET: receiver.path, WATCHDOG_USEC: "200000", WATCHDOG_PID: String(process.pid) };
  const server = new EtcdProcess([...ownCommand("etcd"), ...args], { env: { ...process.env, ...unit, ...env } });
  const messages: string[] = [];
  try {
    await server.waitUntilReady(async () => {
      messages.push(...receiver.take());
      const reached = messages.findIndex((text) => state.test(text));
      return reached >= 0 && messages.slice(reached).filter((text) => text === ping).length >= 2;
    });
  } finally {
    await server.kill();
    receiver.close();
  }
  assert.equal(messages[0], ping);
  return messages;
}

async function memberFlags(t: TestContext): Promise<string[]> {
  const [client, peer] = [await freeAddress(), await freeAddress()];
  return [...loneMemberFlags(client, peer), "--data-dir", join(await temporaryDirectory(t), "data")];
}

test("a member pings before and after it is ready", async (t) => {
  await collectMessages(t, { args: await memberFlags(t), state: /^READY=1/ });
});

test("a member pings while it waits for a quorum", async (t) => {
  const [client, peer, absent] = [await freeAddress(), await freeAddress(), await freeAddress()];
  const args = [
    ...loneMemberFlags(client, peer, { client, peer }),
    `--initial-cluster=default=http://${peer},absent=http://${absent}`,
    `--data-dir=${join(await temporaryDirectory(t), "data")}`,
  ];
  const messages = await collectMessages(t, { args, state: /waiting for a quorum/ });
  assert.ok(!messages.some((text) => text.startsWith("READY=1")));
});

test("a member pings while it backs off after failed starts", async (t) => {
  const directory = await temporaryDirectory(t);
  await writeFile(join(directory, "failed-starts"), "the disk is full\n".repeat(6));
  const env = { RUNTIME_DIRECTORY: directory };
  await collectMessages(t, { args: await memberFlags(t), state: /trying again in 60 s/, env });
});

test("each kind of proxy pings, also if it reaches no member", async (t) => {
  const [absent, dataDir] = [await freeAddress(), join(await temporaryDirectory(t), "data")];
  const reverse = ["--proxy=on", `--proxy-endpoints=http://${absent}`, `--data-dir=${dataDir}`];
  for (const args of [
    [...reverse, `--listen-client-urls=http://${await freeAddress()}`],
    ["gateway", "start", `--endpoints=${absent}`, `--listen-addr=${await freeAddress()}`],
    ["grpc-proxy", "start", `--endpoints=${absent}`, `--listen-addr=${await freeAddress()}`, `--data-dir=${dataDir}`],
  ]) {
    await collectMessages(t, { args, state: /^READY=1/ });
  }
});
