// Goal: a member that is ahead of a reverted majority keeps its data, and the cluster can return to that history.
import assert from "node:assert/strict";
import { appendFileSync, cpSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { etcdutlOutput } from "../../bin/etcdutl/etcdutl.ts";
import { eventually } from "../../support/cluster/eventually.ts";
import { filesOf } from "../../support/files-of.ts";
import { getText } from "../../support/get-text.ts";
import { hangTimeout } from "../../support/hosts/host.ts";
import { has, putAll, revertMajority } from "./revert-majority.ts";

test("after the leader's log has grown, neither a restart nor a snapshot replaces the member's history, which can be kept", async (t) => {
  const { all, m1, m3, diagnose, awaitFinding, run, listCommands } = await revertMajority(t, 40, {
    settings: { ETCD_AUTO_REPAIR: "false" },
  });
  await awaitFinding();
  await m3.stop();
  const before = await filesOf(join(m3.dataDir, "member"));
  for (const host of all.slice(0, 2)) {
    appendFileSync(host.settingsFile, "ETCD_SNAPSHOT_COUNT=5\nETCD_SNAPSHOT_CATCHUP_ENTRIES=1\n");
    await host.restart();
    await host.healthy();
  }
  await putAll(m1, "compacting", 20);
  appendFileSync(m3.settingsFile, "ETCD_AUTO_REPAIR=true\n");
  m3.start();
  const [save, , restore, restoreLike] = listCommands(await awaitFinding());
  assert.equal(await filesOf(join(m3.dataDir, "member")), before);
  await run(m3, save!);
  const restoring = run(m3, restore!);
  await eventually(
    "m3 is restored",
    async () => m3.isRunning && (await getText(`http://${m3.peer}/appliance/state`, {}))?.body.includes("restored"),
    hangTimeout,
  );
  await Promise.all([restoring, ...all.slice(0, 2).map((host) => run(host, restoreLike!))]);
  for (const host of all) assert.deepEqual([await has(host, "newer29"), await has(host, "later")], [true, false]);
  assert.equal(await diagnose(), undefined);
});

test("without its marker file a member tries again, and records the conflict anew", async (t) => {
  const { m3, awaitFinding } = await revertMajority(t, 1);
  await awaitFinding();
  const from = m3.log.end;
  rmSync(join(m3.dataDir, "member/CONFLICT"));
  assert.ok(await m3.log.shows(/restarting to wait for an operator/, { ...hangTimeout, from }));
  await awaitFinding();
});

const shortLog = { ETCD_SNAPSHOT_COUNT: "5", ETCD_SNAPSHOT_CATCHUP_ENTRIES: "1" };

test("a member that is sent a snapshot by a restarted leader keeps its history, and can recover from it", async (t) => {
  const { all, m3, returnedAt, awaitFinding, run, listCommands } = await revertMajority(t, 100, {
    settings: shortLog,
    restarted() {},
  });
  const [save, , , , recover] = listCommands(await awaitFinding());
  assert.ok(await m3.log.shows(/receiving database snapshot/, { ...hangTimeout, from: returnedAt }));
  await Promise.all(all.slice(0, 2).map((host) => host.kill()));
  await run(m3, save!);
  await run(m3, recover!);
  assert.deepEqual([await has(m3, "newer29"), await has(m3, "later")], [true, false]);
});

test("if the leader does not know its earlier terms, the member keeps its backend, and says so until it is deleted", async (t) => {
  const { m3, diagnose } = await revertMajority(t, 100, {
    settings: shortLog,
    restarted: ({ dataDir }) => rmSync(join(dataDir, "member/TERMS")),
  });
  await m3.healthy();
  await m3.restart();
  const { remedy } = await eventually("doctor names the copy", () => diagnose("data-kept"), hangTimeout);
  assert.deepEqual([await has(m3, "newer29"), await has(m3, "later")], [false, true]);
  const [, path] = /run rm -r (\S+)/.exec(remedy!)!;
  cpSync(path!, m3.at("copied"), { recursive: true });
  await etcdutlOutput("snapshot", "restore", m3.at("copied"), "--skip-hash-check", "--data-dir", m3.at("kept"));
  await etcdutlOutput("snapshot", "salvage", m3.at("kept"), m3.at("kept.db"));
  assert.ok(readFileSync(m3.at("kept.db")).includes("newer29"));
  rmSync(path!, { recursive: true });
  await eventually("the finding ends", async () => (await diagnose("data-kept")) === undefined, hangTimeout);
});
