// A server that waits while no socket is open must not exit because its event loop has run empty.
import assert from "node:assert/strict";
import { readdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { describe, type TestContext, test } from "node:test";
import { dataDirLockName, tryLock } from "../../src/store/datadir/layout/index.ts";
import { freeAddress } from "../support/addresses.ts";
import { EtcdProcess, loneMemberFlags } from "../support/etcd-process.ts";
import { ownCommand } from "../support/own-command.ts";
import { temporaryDirectory } from "../support/temporary-directory.ts";

type Mode = "member" | "proxy";

async function start(t: TestContext, mode: Mode, directory: string): Promise<EtcdProcess> {
  const [client, other] = [await freeAddress(), await freeAddress()];
  const flags =
    mode === "member"
      ? loneMemberFlags(client, other)
      : ["--proxy=on", "--listen-client-urls", `http://${client}`, "--initial-cluster", `m1=http://${other}`];
  const env = { ...process.env, RUNTIME_DIRECTORY: directory };
  const etcd = new EtcdProcess([...ownCommand("etcd"), ...flags, "--data-dir", directory], { env });
  t.after(() => etcd.stop());
  return etcd;
}

async function logs(etcd: EtcdProcess, pattern: RegExp): Promise<void> {
  const isLogged = await etcd.log.shows(pattern, { from: 0, isOver: () => !etcd.isRunning });
  assert.ok(isLogged, `exit code ${etcd.child.exitCode}: ${etcd.log.tail}`);
}

describe("a server that waits", { concurrency: true }, () => {
  for (const mode of ["member", "proxy"] as const) {
    test(`a ${mode} starts after the backoff that follows two failed starts`, async (t) => {
      const directory = await temporaryDirectory(t);
      await writeFile(join(directory, "failed-starts"), "Cannot listen\nCannot listen\n");
      const etcd = await start(t, mode, directory);
      await logs(etcd, /serving client traffic/);
      assert.deepEqual(await etcd.stop(), { code: null, signal: "SIGTERM" });
      assert.ok(!(await readdir(directory)).includes("failed-starts"));
    });

    test(`a ${mode} starts when its data directory is unlocked`, async (t) => {
      const directory = await temporaryDirectory(t);
      const lock = tryLock(join(directory, dataDirLockName))!;
      const etcd = await start(t, mode, directory);
      await logs(etcd, /waiting for it to exit/).finally(() => lock.release());
      await logs(etcd, /serving client traffic/);
    });
  }
});
