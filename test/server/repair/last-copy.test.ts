// Goal: a member without others uses all that it has, destroys nothing, and names a remedy that works.
import assert from "node:assert/strict";
import { existsSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { etcdutlOutput } from "../../bin/etcdutl/etcdutl.ts";
import { eventually } from "../../support/cluster/eventually.ts";
import type { ClusterMember } from "../../support/cluster/member.ts";
import { fill, put, putRejection, remove } from "../../support/cluster/requests.ts";
import { runCommand } from "../../support/command.ts";
import { damageBackend, flipBit, listFiles } from "../../support/data-faults.ts";
import { ownCommand } from "../../support/own-command.ts";
import {
  acceptLoss,
  appendGarbage,
  appliance,
  awaitAlarm,
  awaitCondition,
  awaitRefusal,
  awaitRepairs,
  lastSegment,
  shortenLog,
  withData,
} from "./repairs.ts";

async function checkConfig({ dataDir }: ClusterMember): Promise<string> {
  const [program, ...args] = ownCommand("etcd");
  const urls = ["--listen-client-urls", "--advertise-client-urls", "--listen-peer-urls"].map(
    (flag) => `${flag}=http://127.0.0.1:0`,
  );
  return (
    await runCommand(program, [...args, "--check-config=json", "--name=m1", "--data-dir", dataDir, ...urls])
  ).stdout.toString();
}

test("a single member rebuilds its backend from a complete WAL, while it runs and at a start", async () => {
  await withData([appliance], async (_, [m1]) => {
    damageBackend(m1.dataDir);
    await awaitRepairs(m1, 1);
    await m1.stop();
    for (const path of listFiles(join(m1.dataDir, "member/store"), ".seg")) rmSync(path);
    assert.match(await checkConfig(m1), /data-dir-needs-repair/);
    m1.start();
    await awaitRepairs(m1, 2);
    assert.equal(await remove(m1, "key "), 60);
  });
});

test("the WAL of a restored member is not taken for complete", async () => {
  await withData([appliance], async (_, [m1]) => {
    await m1.stop();
    const [member, restored] = [join(m1.dataDir, "member"), join(m1.dataDir, "restored")];
    await etcdutlOutput("snapshot", "restore", join(member, "store"), "--data-dir", restored);
    rmSync(member, { recursive: true });
    renameSync(join(restored, "member"), member);
    rmSync(join(member, "store"), { recursive: true });
    assert.match(await awaitRefusal(m1), /is at index 0/);
    for (const path of listFiles(member, ".snap")) rmSync(path);
    assert.match(await awaitRefusal(m1), /is at index 0/);
  });
});

test("a start keeps the segments that a damaged log of LevelDB no longer describes", async () => {
  await withData([appliance], async (_, [m1]) => {
    const first = lastSegment(m1);
    await fill(m1, { puts: 5, prefix: "later ", value: "only in the first segment" });
    flipBit(first, readFileSync(first).indexOf("only in"));
    await awaitRepairs(m1, 1);
    await m1.stop();
    flipBit(listFiles(m1.dataDir, ".log").at(-1)!, 10);
    assert.match(await awaitRefusal(m1), /but the WAL starts after index .*etcdutl snapshot salvage/);
    assert.match(await checkConfig(m1), /"startable":false.*data-dir-unusable/);
  });
});

test("a damaged end of the WAL is given up only with the operator's consent", async () => {
  await withData([appliance], async (_, [m1]) => {
    await m1.stop();
    appendGarbage(m1);
    acceptLoss(await awaitRefusal(m1));
    m1.start();
    await awaitRepairs(m1, 1);
    await m1.stop();
    appendGarbage(m1);
    assert.match(await awaitRefusal(m1), /may have lost acknowledged writes/);
  });
});

test("damage in the WAL before the backend's last entry loses nothing", async () => {
  await withData([appliance], async (_, [m1]) => {
    await m1.stop();
    flipBit(lastSegment(m1), readFileSync(lastSegment(m1)).indexOf("right"));
    m1.start();
    await awaitRepairs(m1, 1);
    assert.equal(await remove(m1, "key "), 60);
  });
});

test("with a damaged value it changes nothing, raises the alarm, names the salvage, and still starts", async () => {
  await withData([appliance], async (_, [m1]) => {
    await shortenLog(m1);
    damageBackend(m1.dataDir);
    await awaitAlarm(m1);
    await m1.stop();
    assert.match(await checkConfig(m1), /data-dir-damaged/);
    m1.start();
    await awaitCondition(
      m1,
      ({ state, remedy }) => state === "damaged" && /snapshot salvage.*restore --latest$/.test(remedy),
    );
    assert.match((await putRejection(m1, "more")).details, /corrupt cluster/);
    assert.ok(!existsSync(join(m1.dataDir, "member/store.damaged")));
  });
});

test("a forced start of the last survivor does not wait for the lost members", async () => {
  await withData([appliance, appliance, appliance], async (cluster, [m1]) => {
    await shortenLog(m1);
    for (const member of cluster.members) await member.kill();
    for (const path of listFiles(m1.dataDir, ".seg")) rmSync(path);
    assert.match(await awaitRefusal(m1, ["--force-new-cluster"]), /etcdutl snapshot salvage/);
  });
});

test("an interrupted recovery gives up a damaged end of the WAL only with consent, unlike --force-new-cluster", async () => {
  await withData([appliance, appliance], async (cluster, [m1, m2]) => {
    await Promise.all(cluster.members.map((member) => member.stop()));
    for (const member of cluster.members) appendGarbage(member);
    // The log no longer ends where the marker says, so the recovery has begun and must be completed.
    const marker = join(m1.dataDir, "member/RECOVERING");
    writeFileSync(marker, JSON.stringify({ lastTerm: 1, lastIndex: 1, expiresAtMs: 0 }));
    const refusal = await awaitRefusal(m1);
    assert.match(refusal, /may have lost acknowledged writes/);
    acceptLoss(refusal);
    m1.start();
    await awaitRepairs(m1, 1);
    await put(m1, ["alone", "1"]);
    assert.ok(!existsSync(marker));
    await m1.stop();

    m2.start(["--force-new-cluster"]);
    await awaitRepairs(m2, 0);
    await put(m2, ["alone", "1"]);
  });
});

test("a running member replaces a damaged log or CURRENT of LevelDB from its memory", async () => {
  await withData([appliance], async (_, [m1]) => {
    await shortenLog(m1);
    await put(m1, ["in the log", "1"]);
    const log = listFiles(m1.dataDir, ".log").at(-1)!;
    await eventually("the backend has committed", async () => readFileSync(log).includes("in the log"));
    const [from, current] = [m1.logEnd, join(m1.dataDir, "member/store/CURRENT")];
    flipBit(log, 10);
    await eventually("the log is replaced", async () => !existsSync(log));
    const scrubs = async () => /checks_total{[^}]*scrub.*/.exec((await m1.get("/metrics"))!.body)?.[0];
    const before = await scrubs();
    await eventually("that scrub has ended", async () => (await scrubs()) !== before);
    flipBit(current, 0);
    await eventually("CURRENT is replaced", async () => readFileSync(current).includes("MANIFEST"));
    await m1.kill();
    m1.start();
    await awaitRepairs(m1, 0);
    assert.doesNotMatch(m1.log.slice(from), /not intact/);
  });
});
