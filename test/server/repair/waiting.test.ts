// Goal: a member waits only for something that can happen, and says what that is.
import assert from "node:assert/strict";
import { cpSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { mayMount, SmallDisk } from "../../store/durability/small-disk.ts";
import type { ClusterMember } from "../../support/cluster/member.ts";
import { agreement } from "../../support/cluster/observe.ts";
import { get, put } from "../../support/cluster/requests.ts";
import { runCommand } from "../../support/command.ts";
import { damageBackend, flipBit, listFiles } from "../../support/data-faults.ts";
import { ownCommand } from "../../support/own-command.ts";
import { temporaryDirectory } from "../../support/temporary-directory.ts";
import {
  acceptLoss,
  appendGarbage,
  appliance,
  awaitCondition,
  awaitRepairs,
  lastSegment,
  withData,
} from "./repairs.ts";

test("after a power cut has damaged every WAL, one command brings the cluster back", async () => {
  await withData([appliance, appliance, appliance], async (cluster, [m1, m2, m3]) => {
    await Promise.all(cluster.members.map((member) => member.kill()));
    for (const member of cluster.members) appendGarbage(member);
    for (const member of [m1, m2]) member.start();
    await awaitCondition(m1, ({ remedy }) => remedy.startsWith("start m3; if that is impossible, "));
    m3.start();
    const { remedy } = await awaitCondition(m1, (found) => /writes after log index \d+.*touch/.test(found.remedy));
    const [program, ...args] = ownCommand("etcdctl");
    const doctor = await runCommand(program, [...args, "doctor", "--endpoints", m1.clientUrl]);
    assert.ok(doctor.stdout.includes(remedy), `${doctor.stdout}`);
    for (const { dataDir } of cluster.members) assert.deepEqual(listFiles(dataDir, ".damaged"), []);
    acceptLoss(remedy);
    for (const member of cluster.members) await awaitRepairs(member, 1);
    await agreement(cluster.members);
  });
});

test("one of two voters continues by itself, also beside a learner", async () => {
  await withData([appliance, appliance], async (cluster, [m1, m2]) => {
    await cluster.add(appliance, { learner: true });
    await put(m1, ["last", "acknowledged"]);
    await m2.kill();
    flipBit(lastSegment(m2), readFileSync(lastSegment(m2)).indexOf("acknowledged"));
    m2.start();
    await awaitRepairs(m2, 1);
    assert.equal(await get(m2, "last"), "acknowledged");
  });
});

test("two voters that lose a write one after the other ask for consent, even without the history of repairs", async () => {
  await withData([appliance, appliance], async ({ members }, [m1, m2]) => {
    const stopAll = () => Promise.all(members.map((member) => member.kill()));
    const loseLastWrite = (member: ClusterMember) => {
      rmSync(join(member.dataDir, "member"), { recursive: true });
      cpSync(join(member.dataDir, "earlier"), join(member.dataDir, "member"), { recursive: true });
      appendGarbage(member);
    };
    await stopAll();
    for (const { dataDir } of members) cpSync(join(dataDir, "member"), join(dataDir, "earlier"), { recursive: true });
    for (const member of members) member.start();
    await Promise.all(members.map((member) => member.ready()));
    await put(m1, ["last", "acknowledged"]);
    await stopAll();

    // m2 relies on the log of m1, and no election gives it the write back.
    loseLastWrite(m2);
    for (const member of members) member.start(["--election-timeout=50000", "--initial-election-tick-advance=false"]);
    await awaitCondition(m2, ({ state, repairs }) => state === "intact" && repairs.length === 1);
    await stopAll();

    rmSync(join(m2.dataDir, "member/REPAIRS"));
    loseLastWrite(m1);
    for (const member of members) member.start([]);
    const { remedy, repairs } = await awaitCondition(m1, (one) => /touch/.test(one.remedy) || one.repairs.length > 0);
    assert.deepEqual(repairs, []);
    acceptLoss(remedy);
    await awaitRepairs(m1, 1);
    await agreement(members);
  });
});

test("a member without room for a repair stays in the cluster until there is room", {
  skip: !mayMount() && "needs root",
}, async (t) => {
  const disk = new SmallDisk(join(await temporaryDirectory(t), "disk"), 24 << 20);
  const filler = join(disk.path, "other data");
  await withData([{ ...appliance, dataParent: disk.path }, appliance, appliance], async (_, [m1]) => {
    writeFileSync(filler, Buffer.alloc(18 << 20, 1));
    damageBackend(m1.dataDir);
    await awaitCondition(m1, ({ state, detail }) => state === "damaged" && /of free disk space/.test(detail));
    await put(m1, ["more", "1"]);
    assert.doesNotMatch(m1.log, /restarting to repair/);
    rmSync(filler);
    await awaitRepairs(m1, 1);
  }).finally(() => disk.remove());
});
