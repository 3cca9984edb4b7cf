// `etcdctl init --replace`: a new machine takes the place of a dead member while clients write. secure.full.test.ts
// interrupts it.
import assert from "node:assert/strict";
import { appendFileSync, globSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { eventually } from "../../support/cluster/eventually.ts";
import { Load } from "../../support/cluster/load.ts";
import { temporaryDirectory } from "../../support/temporary-directory.ts";
import { requireUpstream } from "../../support/upstream.ts";
import { Operator } from "./cluster-command.ts";
import { Machines } from "./machines.ts";

test("a dead member is replaced under load beside one of upstream etcd, and a live one is not", async (t) => {
  if (requireUpstream(t, "etcd") === undefined) return;
  const machines = await Machines.open(t);
  const second = await machines.add("m2", { kind: "upstream" });
  const members = [await machines.add("m1"), second, await machines.add("m3")];
  const list = members.map(({ name }, at) => `${name}=${machines.hosts[at]}`).join(",");
  const endpoints = members.map(({ endpoint }) => endpoint).join(",");
  const operator = new Operator(t, { ETCDCTL_ENDPOINTS: endpoints });
  for (const member of members) {
    const cluster = ["--cluster", list, "--name", member.name, "--token", "replace"];
    if (member.isUpstream) {
      const entries = members.map(({ initialEntry }) => initialEntry).join(",");
      member.start(["--initial-cluster", entries, "--initial-cluster-token", "replace"]);
      continue;
    }
    const made = await operator.run("init", ...cluster, ...machines.ports, ...machines.placeOf(member));
    assert.equal(made.exit, 0, made.stderr);
    member.start();
  }
  await machines.ready();
  const load = await Load.start(machines);
  await load.goesOn();

  const lost = members[2]!;
  const place = [...machines.placeOf(lost), "--address", machines.hosts[2]!, ...machines.ports];
  const replace = ["init", "--replace", "m3", ...place, "--yes"];
  const refused = await operator.run(...replace);
  assert.equal(refused.exit, 1, refused.stderr);
  assert.match(refused.stderr, /m3 \(.*\) is alive: it responds at/);
  const unknown = await operator.run("init", "--replace", "m9", ...place, "--yes", "--force");
  assert.match(unknown.stderr, /there is no member m9 to replace: the members are m\d, m\d, m\d/);

  await lost.kill();
  rmSync(join(lost.dataDir, "data/member"), { recursive: true });
  const added = "# For the large keys.\nETCD_MAX_REQUEST_BYTES=3000000\n";
  appendFileSync(machines.fileOf("m3"), `${added}ETCD_FORCE_NEW_CLUSTER=true\n`);
  const looked = await operator.run(...replace, "--dry-run");
  assert.match(looked.stdout, /^ {2}1\. remove the dead member m3 .* from the cluster/m, looked.stderr);
  assert.match(looked.stdout, /^Note: these settings are dropped: ETCD_FORCE_NEW_CLUSTER$/m);
  await t.test("a member that replaces or joins gets a daily backup, unless that is declined", async () => {
    const bin = await temporaryDirectory(t);
    writeFileSync(join(bin, "systemctl"), '#!/bin/sh\ncase "$*" in show*.timer) echo LoadState=loaded ;; esac\n', {
      mode: 0o755,
    });
    const withUnits = new Operator(t, { PATH: `${bin}:${process.env.PATH}` });
    // Only a settings file in this directory has units. A dry run does not write it.
    const machine = ["--file=/etc/etcd/dry-run.conf", "--data-dir", join(bin, "data"), "--address", machines.hosts[2]!];
    const plan = async (...args: string[]): Promise<string> => {
      const flags = [...machine, ...machines.ports, "--endpoints", members[0]!.endpoint, "--skip-check", "--dry-run"];
      const { exit, stdout, stderr } = await withUnits.run("init", ...args, ...flags);
      assert.equal(exit, 0, stderr);
      return stdout;
    };
    for (const how of [["--replace=m3"], ["--join", "--name=m3"]]) {
      assert.match(await plan(...how), /enable the daily backup/);
      assert.doesNotMatch(await plan(...how, "--recommended=false"), /daily backup/);
    }
  });
  await t.test("a member that joins gets the cluster's retention, unless the operator chooses", async () => {
    const join = ["init", "--join", "--name=m3", "--address", machines.hosts[2]!, ...machines.ports, "--file=-"];
    const listCompaction = async (...args: string[]) =>
      (await operator.run(...join, ...args)).stdout.match(/(?<=^ETCD_AUTO_COMPACTION_).*/gm);
    assert.deepEqual(await listCompaction(), ["RETENTION=24h0m0s"]);
    assert.deepEqual(await listCompaction("ETCD_AUTO_COMPACTION_MODE=revision"), ["MODE=revision"]);
    assert.equal(await listCompaction("--recommended=false"), null);
  });
  const replacing = operator.begin(...replace);
  await replacing.until(/start it: etcd --config-file/, 60_000);
  replacing.kill("SIGKILL");
  await replacing.end();
  lost.start();
  await lost.ready();
  const { exit, stderr, stdout } = await operator.run(...replace);
  assert.equal(exit, 0, stderr + stdout);
  assert.match(stdout, /m3 is a voting member\nDone\n$/);
  await machines.ready();
  await load.goesOn();
  await load.finish();
  const again = await operator.run(...replace);
  assert.equal(again.exit, 0, again.stderr);
  assert.match(again.stdout, /^Nothing to do: m3 runs on this machine/);
  const settings = readFileSync(machines.fileOf("m3"), "utf8");
  assert.ok(settings.includes(added), settings);
  assert.doesNotMatch(settings, /^ETCD_FORCE_NEW_CLUSTER/m);
});

test("a repeated command keeps a replacement that runs but has not joined yet", async (t) => {
  const machines = await Machines.open(t);
  const [m1, m2, m3] = [await machines.add("m1"), await machines.add("m2"), await machines.add("m3")];
  await machines.startCluster();
  await m3.stop();
  await machines.leader();
  const operator = new Operator(t, { ETCDCTL_ENDPOINTS: m1.endpoint });
  const place = [...machines.placeOf(m3), "--address", machines.hosts[2]!, ...machines.ports];
  const beginUntilStart = async () => {
    const command = operator.begin("init", "--replace", "m3", ...place, "--yes");
    t.after(() => command.kill("SIGKILL"));
    await command.until(/start it: etcd --config-file/, 60_000);
    return command;
  };
  const first = await beginUntilStart();
  first.kill("SIGKILL");
  await first.end();

  // Without a quorum, the new member writes its WAL but cannot publish its name.
  await m2.stop();
  m3.start();
  await eventually("m3 has a WAL", async () => globSync(join(m3.dataDir, "data/member/wal/*.wal")).length > 0);
  m3.suspend();
  m2.start();
  await Promise.all([m1.ready(), m2.ready()]);
  const second = await beginUntilStart().finally(() => m3.resume());
  const { exit, stdout, stderr } = await second.end(60_000);
  assert.equal(exit, 0, stderr + stdout);
  assert.match(stdout, /m3 is a voting member\nDone\n$/);
});
