// Goal: a read error that passes leaves no trace, and one that stays is repaired like any other damage.
import assert from "node:assert/strict";
import { existsSync, rmSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { eventually } from "../../support/cluster/eventually.ts";
import type { ClusterMember } from "../../support/cluster/member.ts";
import { agreement } from "../../support/cluster/observe.ts";
import { put } from "../../support/cluster/requests.ts";
import { listFiles } from "../../support/data-faults.ts";
import { appliance, awaitAlarm, awaitRefusal, awaitRepairs, shortenLog, withData } from "./repairs.ts";

const unreliable = { ...appliance, nodeArgs: ["--import", join(import.meta.dirname, "read-errors.mjs")] };
const rulePath = ({ dataDir }: ClusterMember): string => join(dataDir, "READ-ERRORS");

function failReads(member: ClusterMember, suffix: string, { errno = 5, once = false } = {}): void {
  const inodes = listFiles(join(member.dataDir, "member"), suffix).map((path) => statSync(path).ino);
  assert.notDeepEqual(inodes, []);
  writeFileSync(rulePath(member), JSON.stringify({ inodes, errno, once }));
}

test("a single member outlasts read errors", async (t) => {
  await withData([unreliable], async (_, [m1]) => {
    await shortenLog(m1);

    await t.test("one failed read of the scrubber, or of a start, is not damage", async () => {
      const from = m1.logEnd;
      failReads(m1, ".seg", { once: true });
      await eventually("the read has failed", async () => !existsSync(rulePath(m1)));
      await put(m1, ["after", "1"]);
      await m1.stop();
      failReads(m1, ".ldb", { once: true });
      m1.start();
      await awaitRepairs(m1, 0);
      assert.ok(!existsSync(rulePath(m1)));
      assert.doesNotMatch(m1.log.slice(from), /not intact|damaged/);
    });

    await t.test("a bad sector raises the alarm, which ends when the sector can be read again", async () => {
      failReads(m1, ".seg", { errno: 61 });
      await awaitAlarm(m1);
      rmSync(rulePath(m1));
      await awaitRepairs(m1, 0);
      await put(m1, ["after", "2"]);
    });

    await t.test("a start that cannot read changes nothing, and the next one succeeds", async () => {
      await m1.stop();
      failReads(m1, ".ldb");
      assert.match(await awaitRefusal(m1), /etcdutl snapshot salvage/);
      rmSync(rulePath(m1));
      m1.start();
      await awaitRepairs(m1, 0);
    });
  });
});

test("files that stay unreadable are replaced from the other members", async () => {
  await withData([unreliable, appliance, appliance], async (cluster, [m1]) => {
    for (const [repairs, suffix] of [".wal", ".seg"].entries()) {
      await m1.stop();
      failReads(m1, suffix);
      m1.start();
      assert.match(await awaitRepairs(m1, repairs + 1), /error -5/);
    }
    await agreement(cluster.members);
  });
});
