// Goal: members find faults in their data and repair them, while the others accept writes.
import assert from "node:assert/strict";
import { cpSync, readFileSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { stableElections } from "../../support/cluster/cluster.ts";
import { agreement } from "../../support/cluster/observe.ts";
import { get, put } from "../../support/cluster/requests.ts";
import { damageBackend, divergeBackend, flipBit, listFiles, overwrite } from "../../support/data-faults.ts";
import { appliance, awaitCondition, awaitRepairs, lastSegment, withData } from "./repairs.ts";

test("each kind of fault is repaired without an operator", async (t) => {
  await withData([appliance, appliance, appliance], async (cluster, [m1, m2, m3]) => {
    await t.test("a damaged backend on the leader, in the same process, while writes continue", async () => {
      await cluster.moveLeader(m1);
      damageBackend(m1.dataDir);
      let isRepaired = false;
      const repaired = awaitRepairs(m1, 1).finally(() => (isRepaired = true));
      let writes = 0;
      while (!isRepaired) await put(m2, ["during", `${++writes}`]);
      assert.match(await repaired, /\.seg is damaged/);
      assert.equal(await get(m1, "during"), `${writes}`);
      assert.match(m1.log, /transferring leadership/);
      assert.notDeepEqual(listFiles(join(m1.dataDir, "member/store.damaged"), ".seg"), []);
    });

    await t.test("a backend that differs from the majority's", async () => {
      await m1.stop();
      await divergeBackend(m1.dataDir);
      m1.start();
      assert.match(await awaitRepairs(m1, 2), /its keys differ from those of m2, m3/);
      const { keptBackends = [] } = await awaitCondition(m1, () => true);
      assert.equal(keptBackends.length, 1);
      assert.notDeepEqual(listFiles(keptBackends[0]!, ".seg"), []);
      damageBackend(m1.dataDir);
      await awaitRepairs(m1, 3);
      assert.deepEqual((await awaitCondition(m1, () => true)).keptBackends, keptBackends);
      assert.notDeepEqual(listFiles(keptBackends[0]!, ".seg"), []);
    });

    await t.test("a damaged WAL of a running member, which the next start then does not need", async () => {
      flipBit(lastSegment(m2), readFileSync(lastSegment(m2)).indexOf("right"));
      assert.match(await awaitRepairs(m2, 1), /crc-mismatch/);
      await m2.kill();
      m2.start();
      await awaitRepairs(m2, 1);
      assert.doesNotMatch(m2.log, /restarting to repair|rebuilt the WAL/);
    });

    await t.test("a zeroed end of the WAL, but only once the member with the other copy is back", async () => {
      await m1.stop();
      await put(m2, ["on two members", "acknowledged".repeat(200)]);
      await get(m3, "on two members");
      await m3.stop();
      await m2.stop();
      overwrite(lastSegment(m3), readFileSync(lastSegment(m3)).indexOf("acknowledged"), Buffer.alloc(8192));
      m1.start();
      m3.start();
      await awaitCondition(m3, ({ detail, remedy }) => /waits for m2/.test(detail) && remedy !== "");
      assert.equal((await m3.get("/health"))?.status, 503);
      assert.deepEqual(listFiles(m3.dataDir, ".damaged"), []);
      m2.start();
      assert.match(await awaitRepairs(m3, 1), /synced-tail-lost/);
      assert.equal(await get(m3, "on two members"), "acknowledged".repeat(200));
      assert.equal(listFiles(m3.dataDir, ".wal.damaged").length, 1);
    });

    await t.test("a data directory that was rolled back", async () => {
      const [member, copy] = [join(m3.dataDir, "member"), join(m3.dataDir, "copy")];
      await cluster.moveLeader(m2);
      await m3.stop();
      cpSync(member, copy, { recursive: true });
      m3.start();
      await m3.ready();
      await put(m3, ["after the copy", "1"]);
      await m3.stop();
      rmSync(member, { recursive: true });
      renameSync(copy, member);
      m3.start();
      assert.match(await awaitRepairs(m3, 2), /lost entries it had acknowledged/);
    });

    await t.test(
      "the fourth fault in a week is reported as a failing disk, until the operator allows more",
      async () => {
        await m1.ready();
        rmSync(listFiles(join(m1.dataDir, "member/store"), ".seg")[0]!);
        await awaitRepairs(m1, 3);
        damageBackend(m1.dataDir);
        const { remedy } = await awaitCondition(m1, ({ state }) => state === "failing-disk");
        assert.match((await m1.get("/metrics"))!.body, /^etcd_server_data_state\{state="failing-disk"\} 1$/m);
        await put(m2, ["without m1", "1"]);
        await m1.stop();
        rmSync(/rm (\S+)/.exec(remedy)![1]!);
        m1.start();
        await awaitRepairs(m1, 1);
      },
    );
    await agreement(cluster.members);
  });
});

test("a repair does not repeat --force-new-cluster", async () => {
  await withData([appliance], async (cluster, [m1]) => {
    await m1.stop();
    m1.start(["--force-new-cluster", ...stableElections]);
    await m1.ready();
    const [m2] = [await cluster.add(appliance), await cluster.add(appliance)];
    damageBackend(m1.dataDir);
    await awaitRepairs(m1, 1);
    assert.doesNotMatch(m1.log, /forcing a new cluster with only this member/);
    await put(m2, ["after", "1"]);
    await agreement(cluster.members);
  });
});
