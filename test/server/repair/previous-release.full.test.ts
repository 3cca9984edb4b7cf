// Goal: repairs work beside release 1.1, which also opens whatever they leave.
import assert from "node:assert/strict";
import { test } from "node:test";
import { buildRelease, firstFormat3Commit } from "../../../scripts/upstream/build-release.ts";
import { agreement } from "../../support/cluster/observe.ts";
import { put } from "../../support/cluster/requests.ts";
import { damageBackend } from "../../support/data-faults.ts";
import { appendGarbage, appliance, awaitRepairs, withData } from "./repairs.ts";

const program = await buildRelease(firstFormat3Commit);
const old = { ...appliance, program };

test("members of both releases repair each other, and exchange their programs", async () => {
  await withData([appliance, old, old], async (cluster, [m1, m2]) => {
    for (const member of [m1, m2]) {
      await member.kill();
      appendGarbage(member);
      member.start();
      await awaitRepairs(member, 1);
      damageBackend(member.dataDir);
      await awaitRepairs(member, 2);
    }
    for (const installed of [program, undefined, program]) {
      await put(m1, ["program", `${installed}`]);
      await m1.kill();
      m1.install(installed);
      m1.start();
      await awaitRepairs(m1, 2);
    }
    await agreement(cluster.members);
  });
});

test("one of two voters does not wait for a position that the other cannot report", async () => {
  await withData([appliance, old], async (_, [m1, m2]) => {
    await m1.kill();
    appendGarbage(m1);
    m1.start();
    await m1.ready();
    await put(m2, ["after", "1"]);
    assert.match(m1.log, /repaired the WAL tail/);
  });
});
