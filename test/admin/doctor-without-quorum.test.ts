// Goal: `doctor --cluster` explains a lost quorum, also when its user cannot log in without one.
import assert from "node:assert/strict";
import { test } from "node:test";
import { Cluster } from "../support/cluster/cluster.ts";
import { eventually } from "../support/cluster/eventually.ts";
import type { ClusterMember } from "../support/cluster/member.ts";
import { runCommand } from "../support/command.ts";
import { ownCommand } from "../support/own-command.ts";

test("doctor names the members that do not respond, and points to cluster recover", async () => {
  await Cluster.with({ members: [{ kind: "appliance" }, { kind: "appliance" }] }, async (cluster) => {
    const [survivor, lost] = cluster.members as [ClusterMember, ClusterMember];
    const [file, ...first] = ownCommand("etcdctl");
    const run = (command: string) =>
      runCommand(file!, [...first, "--endpoints", survivor.endpoint, ...command.split(" ")]);
    for (const command of ["user add root:pw", "user grant-role root root", "auth enable"]) await run(command);
    assert.match((await run("doctor --cluster --user=root:wrong")).stderr, /authentication failed/);
    await lost.kill();
    await eventually("the survivor has no leader", async () =>
      (await survivor.get("/appliance/conditions"))?.body.includes("server-no-leader"),
    );
    const { exit, stdout, stderr } = await run(
      "doctor --cluster --user=root:pw --command-timeout=1s --dial-timeout=1s",
    );
    assert.equal(exit, 1, stderr);
    assert.match(stdout, /no quorum: .*\n.*etcdctl cluster recover/);
    assert.ok(stdout.includes(`${lost.clientUrl}: does not respond`), stdout);
  });
});
