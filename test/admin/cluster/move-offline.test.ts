// `etcdctl cluster move --offline`: all machines were down, and come back with the addresses of one another. One member
// has lost its store.
import assert from "node:assert/strict";
import { once } from "node:events";
import { appendFileSync, readFileSync } from "node:fs";
import { rename, rm } from "node:fs/promises";
import { createServer } from "node:http";
import { join } from "node:path";
import { test } from "node:test";
import { readRecordedMembers } from "../../../src/store/datadir/layout/index.ts";
import { encodeMembers } from "../../../src/store/membership/index.ts";
import { spareLoopbackHost } from "../../support/addresses.ts";
import { eventually } from "../../support/cluster/eventually.ts";
import { Load } from "../../support/cluster/load.ts";
import type { ClusterMember } from "../../support/cluster/member.ts";
import { fill, preventReplay } from "../../support/cluster/requests.ts";
import { requireUpstream } from "../../support/upstream.ts";
import { Operator } from "./cluster-command.ts";
import { Machines } from "./machines.ts";

/** The command starts several times until then. */
const hangTimeout = { withinMs: 100_000 };

test("members swap addresses while all are down, interrupted after every change", async (t) => {
  if (requireUpstream(t, "etcd") === undefined) return;
  const machines = await Machines.open(t);
  const members = [await machines.add("m1"), await machines.add("m2", { kind: "upstream" }), await machines.add("m3")];
  const list = members.map(({ initialEntry }) => initialEntry).join(",");
  for (const member of members) {
    machines.writeSettings(member);
    appendFileSync(machines.fileOf(member.name), "ETCD_SNAPSHOT_COUNT=20\nETCD_ENABLE_V2=true\n");
    member.start(["--initial-cluster", list]);
  }
  await machines.ready();
  await preventReplay(members[0]!);
  await fill(members[0]!, { puts: 300, prefix: "key ", value: "x".repeat(1_000) });
  const load = await Load.start(machines);
  await load.goesOn();
  const dataDir = join(members[2]!.dataDir, "data");
  const isRecorded = async () => (await readRecordedMembers(dataDir))?.every(({ clientUrls }) => clientUrls.length > 0);
  await eventually("the peers file of m3 has all client URLs", isRecorded);
  await Promise.all(members.map((member) => member.kill()));
  // Its WAL cannot be replayed, so only the others have what it needs.
  await rm(join(dataDir, "member/store"), { recursive: true });

  const [first, second, third] = machines.hosts as [string, string, string];
  const addresses = [second, third, first];
  const map = members.map(({ name }, at) => `${name}=${addresses[at]}`).join();
  const operator = new Operator(t, {});
  const moveOn = (name: string, to = map) => [
    "cluster",
    "move",
    "--offline",
    to,
    "--yes",
    "--file",
    machines.fileOf(name),
    "--out",
    machines.directory,
  ];
  for (const [wrong, text] of [
    [`m1=${second}`, /two members would be at http/],
    [`m3=${spareLoopbackHost}`, /the list has no address for m1/],
    [`m1=192.0.2.1`, /m1 listens on localhost without TLS/],
    [`m1=192.0.2.1 --tls=false`, /the new address of m1, 192.0.2.1, is not an address of this machine/],
    [`m4=${first}`, /there is no member m4: the members are m\d, m\d, m\d/],
  ] as const) {
    const [list, ...flags] = wrong.split(" ");
    const { exit, stderr } = await operator.run(...moveOn("m1", list!), ...flags);
    assert.match(stderr, text);
    assert.notEqual(exit, 0);
  }
  // No member runs, so the command on m3 has only the peers file. That file alone is not a member to move.
  const settings = readFileSync(machines.fileOf("m3"), "utf8");
  await rename(join(dataDir, "member"), join(dataDir, "aside"));
  assert.match((await operator.run(...moveOn("m3"))).stderr, /cannot read the members .* has no member/);
  await rename(join(dataDir, "aside"), join(dataDir, "member"));
  // Another member already responds at the former address of m3, as upstream etcd does while it replays its WAL, or as
  // an appliance that has a leader.
  const replayed = (await readRecordedMembers(dataDir))!.map((member) => ({ ...member, clientUrls: [] }));
  for (const state of [undefined, { member: members[0]!.id.toString(16), leader: members[1]!.id.toString(16) }]) {
    await using other = createServer(({ url }, response) => {
      if (url === "/members") response.end(encodeMembers(replayed));
      else response.writeHead(state === undefined ? 404 : 200).end(JSON.stringify(state));
    });
    await once(other.listen(Number(new URL(members[2]!.peerUrl).port), third), "listening");
    const dryRun = await new Operator(t, { ETCDCTL_DRY_RUN: "true" }).run(...moveOn("m3"));
    assert.equal(dryRun.exit, 0, dryRun.stderr);
  }
  assert.equal(readFileSync(machines.fileOf("m3"), "utf8"), settings, "ETCDCTL_DRY_RUN applies");
  const moves = ["m1", "m3"].map((name) => operator.throughInterruptions(moveOn(name)));
  await Promise.all(
    members.map(async (member: ClusterMember, at) => {
      const { isUpstream, name } = member;
      const text = `ETCD_LISTEN_PEER_URLS=http://${addresses[at]}:`;
      const isChanged = async () => readFileSync(machines.fileOf(name), "utf8").includes(text);
      // Upstream etcd only learns its own addresses. It gets those of the others from the cluster.
      if (!isUpstream) await eventually(`${name} has its new address`, isChanged, hangTimeout);
      (await machines.moved(member, addresses[at]!)).start();
    }),
  );
  for (const { changes, stdout } of await Promise.all(moves)) {
    // The cluster may have committed them before the last run began.
    assert.match(stdout, /(has committed the new addresses|^Nothing to do: .*)\nDone\n$/);
    t.diagnostic(`interrupted after ${changes.length} changes`);
  }
  await machines.ready();
  const back = machines.members.findLast(({ name }) => name === "m3")!;
  assert.match(back.log, /rebuilt the backend from another member/);
  await load.goesOn();
  await load.finish();
  const again = await operator.run(...moveOn("m1"));
  assert.equal(again.exit, 0, again.stderr);
  const running = await operator.run(...moveOn("m1", `m1=${spareLoopbackHost}`));
  assert.match(running.stderr, /the cluster has a leader: omit --offline/);
});
