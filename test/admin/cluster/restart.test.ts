// `etcdctl cluster restart` under write load. Members are restarted by a --restart-command that calls back into
// this test.
import assert from "node:assert/strict";
import { test } from "node:test";
import { Cluster } from "../../support/cluster/cluster.ts";
import { Load } from "../../support/cluster/load.ts";
import { divergeBackend } from "../../support/data-faults.ts";
import { requireUpstream } from "../../support/upstream.ts";
import { Operator } from "./cluster-command.ts";
import { restartCommand } from "./restart-command.ts";

const pids = ({ members }: Cluster) => members.map(({ pid }) => pid);

test("members restart one by one under load, also after an interruption at each step", async (t) => {
  const members = Array.from({ length: 3 }, () => ({ kind: "appliance" }) as const);
  await Cluster.with({ members }, async (cluster) => {
    const load = await Load.start(cluster);
    await load.goesOn();
    const operator = new Operator(t, { ETCDCTL_ENDPOINTS: cluster.endpoints[0]! });
    const command = await restartCommand(t, async (name) => {
      const member = cluster.members.find((one) => one.name === name)!;
      await member.stop();
      member.start();
    });
    const restart = ["cluster", "restart", "--when-safe", "--restart-command", command];
    const before = pids(cluster);

    const looked = await operator.run(...restart, "--dry-run");
    assert.equal(looked.exit, 0, looked.stderr);
    assert.match(looked.stdout, /^Restart 3 of 3 members/);
    assert.match(looked.stdout, /^ {2}3\. transfer leadership and restart m\d/m);
    const unasked = await operator.run(...restart);
    assert.equal(unasked.exit, 128);
    assert.match(unasked.stderr, /--yes is needed/);
    assert.deepEqual(pids(cluster), before);

    for (const step of [1, 2]) await operator.killAtStep(step, ...restart, "--yes");
    const { exit, stdout, stderr } = await operator.run(...restart, "--yes");
    assert.equal(exit, 0, stderr + stdout);
    assert.match(stdout, /^Restart 3 of 3 members/);
    assert.match(stdout, /same data as m\d at revision \d+\nDone\n$/);
    assert.ok(pids(cluster).every((pid, at) => pid !== before[at]));
    const { writes, stalls } = await load.finish();
    t.diagnostic(`${writes} writes, the longest pause ${Math.round(stalls.longestMs)} ms`);
    const again = await operator.run(...restart, "--dry-run");
    assert.match(again.stdout, /^Restart 3 of 3 members/);
  });
});

test("without a command it waits for the operator, and fails while a member is down", async (t) => {
  if (requireUpstream(t, "etcd") === undefined) return;
  const members = [{ kind: "appliance" }, { kind: "upstream" }, { kind: "upstream" }] as const;
  await Cluster.with({ members }, async (cluster) => {
    const load = await Load.start(cluster);
    const operator = new Operator(t, { ETCDCTL_ENDPOINTS: cluster.endpoints.join() });
    const restart = ["cluster", "restart", "--when-safe", "--yes"];
    const tooFar = await operator.run(...restart, "--target-version", "3.9.0");
    assert.match(tooFar.stderr, /is more than one minor version: install 3\.\d first/);

    const command = operator.begin(...restart);
    for (const step of [1, 2, 3]) {
      const line = new RegExp(`^\\[${step}/3\\] .*restart (m\\d) .*\\n.*restart it there`, "m");
      await command.until(line, 60_000);
      const name = line.exec(command.stdout)![1];
      const member = cluster.members.find((one) => one.name === name)!;
      await member.stop();
      member.start();
    }
    const { exit, stderr, stdout } = await command.end(60_000);
    assert.equal(exit, 0, stderr + stdout);
    assert.match(stdout, /back after .*, version \d\S+ \(etcd 3\.\S+\)/);
    await load.finish();

    await cluster.members[0]!.kill();
    const refused = await operator.run(...restart);
    assert.equal(refused.exit, 1);
    assert.match(refused.stderr, /waited 15 s for all members to be healthy .*m1 \(/);
    assert.match(refused.stderr, /^ *waiting for all members to be healthy and caught up/m);
  });
});

test("different data stops a restart and its repetition, also if the current revision is compacted", async (t) => {
  const members = Array.from({ length: 3 }, () => ({ kind: "appliance" }) as const);
  await Cluster.with({ members, args: ["--auto-repair=false", "--data-check-interval=0"] }, async (cluster) => {
    const operator = new Operator(t, { ETCDCTL_ENDPOINTS: cluster.endpoints.join() });
    await operator.run("put", "a", "b");
    assert.equal((await operator.run("compaction", "--physical", "2")).exit, 0);
    let restarts = 0;
    const command = await restartCommand(t, async (name) => {
      const member = cluster.members.find((one) => one.name === name)!;
      await member.stop();
      if (++restarts === 2) await divergeBackend(member.dataDir);
      member.start();
    });
    for (const progress of [/same data as m\d at revision 2/, /^\[1\/3\] .*\n$/m]) {
      const { stdout, stderr } = await operator.run(
        "cluster",
        "restart",
        "--when-safe",
        "--yes",
        "--restart-command",
        command,
      );
      assert.match(stdout, progress);
      assert.match(stderr, /have different data at revision 2/);
      assert.equal(restarts, 2);
    }
  });
});
