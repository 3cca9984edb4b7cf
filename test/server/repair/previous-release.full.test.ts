import { test } from "node:test";
import { buildRelease, previousReleaseCommit } from "../../../scripts/upstream/build-release.ts";
import { agreement } from "../../support/cluster/observe.ts";
import { put } from "../../support/cluster/requests.ts";
import { damageBackend } from "../../support/data-faults.ts";
import { appendGarbage, appliance, awaitRepairs, withData } from "./repairs.ts";

const program = await buildRelease(previousReleaseCommit);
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
