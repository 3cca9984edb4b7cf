// `etcdctl cluster grow` and `etcdctl init --from`. secure.full.test.ts interrupts them.
import assert from "node:assert/strict";
import { readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { Load } from "../../support/cluster/load.ts";
import type { ClusterMember } from "../../support/cluster/member.ts";
import { requireUpstream } from "../../support/upstream.ts";
import { Operator } from "./cluster-command.ts";
import { Machines } from "./machines.ts";

/** On the new machine. */
async function setUp(machines: Machines, operator: Operator, member: ClusterMember): Promise<void> {
  const file = join(machines.directory, `${member.name}.join`);
  const init = ["init", "--yes", "--from", file, ...machines.placeOf(member)];
  const { exit, stderr, stdout } = await operator.run(...init);
  assert.equal(exit, 0, stderr + stdout);
  member.start();
}

test("a cluster with a member of upstream etcd grows under load", async (t) => {
  if (requireUpstream(t, "etcd") === undefined) return;
  const machines = await Machines.open(t);
  const [first, second] = [await machines.add("m1"), await machines.add("m2", { kind: "upstream" })];
  const operator = new Operator(t, { ETCDCTL_ENDPOINTS: first.endpoint });
  const cluster = `m1=${machines.hosts[0]},m2=${machines.hosts[1]}`;
  const named = ["--cluster", cluster, "--name", "m1", "--token", "grow", ...machines.ports];
  const made = await operator.run("init", ...named, ...machines.placeOf(first));
  assert.equal(made.exit, 0, made.stderr);
  first.start();
  const list = [first, second].map(({ initialEntry }) => initialEntry).join();
  second.start(["--initial-cluster", list, "--initial-cluster-token", "grow"]);
  await machines.ready();
  const load = await Load.start(machines);
  await load.goesOn();

  const files = ["--file", machines.fileOf("m1"), "--out", machines.directory];
  const grow = ["cluster", "grow", `m3=${machines.hosts[2]}`, ...files, ...machines.ports];
  const looked = await operator.run(...grow, "--dry-run");
  assert.equal(looked.exit, 0, looked.stderr);
  assert.match(looked.stdout, /^Grow the cluster of m\d, m\d by m3:\n {2}1\. write the new member list/);
  const growing = operator.begin(...grow, "--yes");
  await growing.until(/etcdctl init --from m3\.join/, 60_000);
  await setUp(machines, operator, await machines.add("m3"));
  const { exit, stderr, stdout } = await growing.end(60_000);
  assert.equal(exit, 0, stderr + stdout);
  assert.match(stdout, /m3 is a voting member\nDone\n$/);
  await machines.ready();
  await load.goesOn();
  await load.finish();

  const { stdout: members } = await operator.run("member", "list");
  assert.equal(members.match(/, started, m\d, .*, false$/gm)?.length, 3, members);
  const text = readFileSync(machines.fileOf("m1"), "utf8");
  const known = /^ETCD_INITIAL_CLUSTER=(.*)$/m.exec(text)![1]!.split(",");
  assert.deepEqual(known.map((entry) => entry.split("=")[0]).sort(), ["m1", "m2", "m3"]);
  await first.stop();
  rmSync(join(first.dataDir, "data"), { recursive: true });
  first.start();
  await first.exited;
  assert.match(first.log, /has already been bootstrapped/);
});

test("a member that listened on localhost gets an address, and a failure rolls everything back", async (t) => {
  const machines = await Machines.open(t);
  const first = await machines.add("m1");
  const file = machines.fileOf("m1");
  const port = first.endpoint.split(":")[1]!;
  const endpoints = `localhost:${port},${first.endpoint}`;
  const operator = new Operator(t, { ETCDCTL_ENDPOINTS: endpoints });
  const alone = ["--single", "--name", "m1", ...machines.ports, ...machines.placeOf(first)];
  assert.equal((await operator.run("init", ...alone)).exit, 0);
  const before = readFileSync(file, "utf8");
  first.start();
  assert.equal((await operator.run("put", "a", "1")).exit, 0);

  const place = ["--file", file, "--out", machines.directory, "--address", machines.hosts[0]!];
  const grow = ["cluster", "grow", `m2=${machines.hosts[1]}`, ...place, ...machines.ports, "--yes"];
  const failed = await operator.run(...grow, "--restart-command", "false");
  assert.equal(failed.exit, 1);
  assert.match(failed.stderr, /Rolled back: restored .*etcd\.conf/);
  assert.match(failed.stderr, /cannot restart m1 to listen on .*: "false" failed: exit status 1/);
  assert.equal(readFileSync(file, "utf8"), before);

  const growing = operator.begin(...grow);
  await growing.until(/restart it there/);
  await first.stop();
  first.start();
  await growing.until(/etcdctl init --from m2\.join/);
  const second = await machines.add("m2");
  await setUp(machines, operator, second);
  const { exit, stderr, stdout } = await growing.end(60_000);
  assert.equal(exit, 0, stderr + stdout);
  const { stdout: value } = await operator.run("--endpoints", second.endpoint, "get", "a");
  assert.equal(value, "a\n1\n");
});
