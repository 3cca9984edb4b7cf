// Goal: a running copy of a member's machine does not disturb the member, and doctor names it.
import assert from "node:assert/strict";
import { cpSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { stableElections } from "../../support/cluster/cluster.ts";
import { eventually } from "../../support/cluster/eventually.ts";
import { ClusterMember } from "../../support/cluster/member.ts";
import { get, put } from "../../support/cluster/requests.ts";
import { runCommand } from "../../support/command.ts";
import { ownCommand } from "../../support/own-command.ts";
import { appliance, awaitRepairs, withData } from "./repairs.ts";

test("the original keeps its data and its URL, and doctor names the clone until it is stopped", async (t) => {
  await withData([appliance, appliance, appliance], async (cluster, [m1, , m3]) => {
    const clone = await ClusterMember.create({ ...appliance, name: "m3" });
    t.after(() => clone.dispose());
    const restartOriginal = async (meanwhile: () => unknown): Promise<void> => {
      await m3.stop();
      await meanwhile();
      m3.start();
      await m3.ready();
    };
    const [program, ...args] = ownCommand("etcdctl");
    const ctl = async (...more: string[]) =>
      (await runCommand(program, [...args, "--endpoints", m1.clientUrl, ...more])).stdout;
    const isNamed = async () => (await ctl("doctor", "--cluster")).includes("rejects a clone of m3");
    await cluster.moveLeader(m1);
    await restartOriginal(() => cpSync(join(m3.dataDir, "member"), join(clone.dataDir, "member"), { recursive: true }));
    assert.doesNotMatch(m1.log, /rejected a second process/);

    clone.start(stableElections);
    await eventually("doctor names the clone", async () => {
      await put(m1, ["beside the clone", "1"]);
      return isNamed();
    });
    assert.match(clone.log, /this is a clone/);
    await restartOriginal(() => put(m1, ["without the original", "1"]));
    assert.equal(await get(m3, "without the original"), "1");
    await awaitRepairs(m3, 0);
    assert.doesNotMatch(m3.log + clone.log, /restarting to repair/);
    assert.ok((await ctl("member", "list")).includes(m3.clientUrl));

    await clone.stop();
    await eventually("the finding is gone", async () => !(await isNamed()));
  });
});
