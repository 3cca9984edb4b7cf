// Simultaneous `etcdctl cluster restart` commands never have two members down.
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { services } from "../../../src/wire/protobuf/index.ts";
import { Cluster } from "../../support/cluster/cluster.ts";
import { eventually } from "../../support/cluster/eventually.ts";
import { requireUpstream } from "../../support/upstream.ts";
import { Operator } from "./cluster-command.ts";
import { restartCommand } from "./restart-command.ts";

async function restartSimultaneously(t: TestContext, cluster: Cluster, operator: Operator): Promise<void> {
  const [down, restarts] = [new Set<string>(), [] as string[]];
  const command = await restartCommand(t, async (name) => {
    restarts.push([...down, name].join("+"));
    down.add(name);
    const member = cluster.members.find((one) => one.name === name)!;
    await member.stop();
    member.start();
    await eventually(`${name} responds`, () => member.get("/version"));
    down.delete(name);
  });
  const args = ["cluster", "restart", "--when-safe", "--yes", "--restart-command", command];
  const results = await Promise.all([operator.run(...args), operator.run(...args)]);
  for (const { exit, stdout, stderr } of results) assert.equal(exit, 0, stdout + stderr);
  assert.deepEqual(restarts.toSorted(), ["m1", "m1", "m2", "m2", "m3", "m3"]);
  assert.equal((await operator.run("lease", "list")).stdout, "found 0 leases\n");
  assert.doesNotMatch((await operator.run("role", "list")).stdout, /lock/);
}

test("two rolling restarts take turns, with users and with upstream members, and write no key", async (t) => {
  if (requireUpstream(t, "etcd") === undefined) return;
  const members = [{ kind: "upstream" }, { kind: "appliance" }, { kind: "upstream" }] as const;
  await Cluster.with({ members, args: ["--bcrypt-cost=4"] }, async (cluster) => {
    const env = { ETCDCTL_ENDPOINTS: cluster.endpoints.join() };
    const anyone = new Operator(t, env);
    for (const args of ["user add root:secret", "user grant-role root root", "auth enable"]) {
      assert.equal((await anyone.run(...args.split(" "))).exit, 0);
    }
    const root = new Operator(t, { ...env, ETCDCTL_USER: "root:secret" });
    await restartSimultaneously(t, cluster, root);
    assert.match((await root.run("get", "a", "-w", "fields")).stdout, /"Revision" : 1\n/);
  });
});

test("two rolling restarts take turns during a NOSPACE alarm", async (t) => {
  const members = Array.from({ length: 3 }, () => ({ kind: "appliance" }) as const);
  await Cluster.with({ members, args: ["--quota-backend-bytes=100000"] }, async (cluster) => {
    const operator = new Operator(t, { ETCDCTL_ENDPOINTS: cluster.endpoints.join() });
    assert.match((await operator.run("put", "a", "x".repeat(110_000))).stderr, /space exceeded/);
    await restartSimultaneously(t, cluster, operator);
    assert.match((await operator.run("lease", "grant", "5")).stderr, /space exceeded/);
  });
});

test("no member is restarted if another has failed while the command waited for the lock", async (t) => {
  const members = Array.from({ length: 3 }, () => ({ kind: "appliance" }) as const);
  await Cluster.with({ members }, async (cluster) => {
    const leader = await cluster.leader();
    const { LeaseGrant, LeaseRevoke } = services["etcdserverpb.Lease"];
    const id = BigInt(`0x${Buffer.from("restart").toString("hex")}`);
    await leader.client.request(LeaseGrant, LeaseGrant.request.create({ id, ttl: 600n }));
    const restarts: string[] = [];
    const command = await restartCommand(t, async (name) => void restarts.push(name));
    const operator = new Operator(t, { ETCDCTL_ENDPOINTS: leader.endpoint });
    const restarting = operator.begin("cluster", "restart", "--yes", "--wait=10s", "--restart-command", command);
    await eventually("the command waits", async () => restarting.stderr.includes("waiting for the restart lock"));
    await cluster.members.find((member) => member !== leader)!.kill();
    await leader.client.request(LeaseRevoke, LeaseRevoke.request.create({ id }));
    const { exit, stderr } = await restarting.end(60_000);
    assert.deepEqual([exit, restarts], [1, []], stderr);
    assert.match(stderr, /healthy/);
  });
});
