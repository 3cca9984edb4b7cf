// `etcdctl cluster move`: two of three members get other addresses while clients write. secure.full.test.ts interrupts
// it.
import assert from "node:assert/strict";
import { test } from "node:test";
import { Load } from "../../support/cluster/load.ts";
import { requireUpstream } from "../../support/upstream.ts";
import { Operator } from "./cluster-command.ts";
import { Machines } from "./machines.ts";
import { restartCommand } from "./restart-command.ts";

test("members move to other addresses under load, one of upstream etcd among them", async (t) => {
  if (requireUpstream(t, "etcd") === undefined) return;
  const machines = await Machines.open(t);
  const [m1, m2, m3] = [
    await machines.add("m1"),
    await machines.add("m2"),
    await machines.add("m3", { kind: "upstream" }),
  ];
  const all = [m1, m2, m3].map(({ initialEntry }) => initialEntry).join(",");
  for (const member of machines.members) {
    machines.writeSettings(member);
    member.start(["--initial-cluster", all]);
  }
  await machines.ready();
  const load = await Load.start(machines);
  await load.goesOn();
  const operator = new Operator(t, { ETCDCTL_ENDPOINTS: m2.endpoint });
  const files = ["--file", machines.fileOf("m1"), "--out", machines.directory];
  const unknown = await operator.run("cluster", "move", "m9=10.0.0.1", ...files);
  assert.match(unknown.stderr, /there is no member m9: the members are/);

  const command = await restartCommand(t, (name) => machines.restart(name));
  const moves = { m1: machines.spare, m3: machines.hosts[0]! };
  const map = Object.entries(moves).map((pair) => pair.join("="));
  const move = ["cluster", "move", map.join(), ...files, "--restart-command", command, "--yes"];
  const moving = operator.begin(...move);
  await moving.until(/etcdctl init --from m3\.join/, 60_000);
  // With the settings of upstream etcd, this is done by hand.
  await m3.stop();
  (await machines.moved(m3, moves.m3)).start();
  const { exit, stderr, stdout } = await moving.end(60_000);
  assert.equal(exit, 0, stderr + stdout);
  await machines.ready();
  await load.goesOn();
  await load.finish();
  const { stdout: list } = await operator.run("member", "list");
  for (const [name, address] of Object.entries(moves)) {
    const url = `http://${address}:\\d+`;
    assert.match(list, new RegExp(`, ${name}, ${url}, ${url}, false$`, "m"));
  }

  // Two of them exchange their addresses, while m3 runs on.
  const exchange = `m1=${machines.hosts[1]},m2=${moves.m1}`;
  const refused = await operator.run("cluster", "move", exchange, ...files);
  assert.match(refused.stderr, /m1, m2 swap addresses, .* stop them, .* --offline/);
  await Promise.all(machines.running.filter(({ name }) => name !== "m3").map((one) => one.stop()));
  const returns = ["m1", "m2"].map((name) => {
    const place = ["--file", machines.fileOf(name), "--out", machines.directory];
    return operator.begin("cluster", "move", "--offline", exchange, "--yes", ...place);
  });
  for (const [at, returning] of returns.entries()) {
    await returning.until(/^\[\d\/\d\] wait for a quorum/m, 60_000);
    await machines.restart(`m${at + 1}`);
  }
  for (const returning of returns) {
    const end = await returning.end(60_000);
    assert.equal(end.exit, 0, end.stderr + end.stdout);
  }
  await machines.ready();
  const after = await Load.start(machines);
  await after.goesOn();
  await after.finish();
});
