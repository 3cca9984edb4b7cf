// etcd 3.8 is going to record its snapshots only in the WAL. These tests delete the `.snap` files of earlier versions.
import assert from "node:assert/strict";
import { readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { buildUpstream } from "../../../scripts/upstream/build-upstream.ts";
import { Cluster } from "../../support/cluster/cluster.ts";
import { eventually } from "../../support/cluster/eventually.ts";
import type { ClusterMember } from "../../support/cluster/member.ts";
import { agreement } from "../../support/cluster/observe.ts";
import { compact, fill, get, put } from "../../support/cluster/requests.ts";
import { runCommand } from "../../support/command.ts";

function withUpstream(version: string, work: (cluster: Cluster, member: ClusterMember) => Promise<void>) {
  const members = [{ kind: "appliance", program: join(buildUpstream(version), "etcd") }] as const;
  const args = ["--snapshot-count=20", "--max-wals=1", ...(version.startsWith("3.5") ? ["--enable-v2"] : [])];
  return Cluster.with({ members, args }, (cluster) => work(cluster, cluster.members[0]!));
}

/** Fills the first segment of the WAL. Upstream purges it when it starts. */
async function purgeWal(member: ClusterMember): Promise<void> {
  for (let n = 0; n < 66; n++) await compact(member, await put(member, ["large", Buffer.alloc(1_000_000)]));
  await fill(member, { puts: 50, prefix: "key " });
  await member.stop();
  member.start();
  await member.ready();
  const listSegments = () => readdirSync(join(member.dataDir, "member/wal"));
  await eventually("the WAL is purged", async () => !listSegments().some((name) => /^0{16}-/.test(name)));
}

async function restoreWithUpstream(member: ClusterMember, version: string): Promise<void> {
  const { dataDir, name, initialEntry, peerUrl, endpoint } = member;
  const file = `${dataDir}.db`;
  const run = async (program: string, args: readonly string[]) => {
    const { exit, stderr } = await runCommand(join(buildUpstream(version), program), ["snapshot", ...args]);
    assert.equal(exit, 0, stderr);
  };
  await run("etcdctl", ["save", file, `--endpoints=${endpoint}`]);
  await member.stop();
  rmSync(dataDir, { recursive: true });
  const identity = [`--name=${name}`, `--initial-cluster=${initialEntry}`, `--initial-advertise-peer-urls=${peerUrl}`];
  await run("etcdutl", ["restore", file, `--data-dir=${dataDir}`, ...identity]).finally(() => rmSync(file));
}

async function startWithoutFiles(member: ClusterMember, args = ["--import-upstream-data", "--enable-v2"]) {
  await member.stop();
  const snap = join(member.dataDir, "member/snap");
  const names = readdirSync(snap).filter((name) => name.endsWith(".snap"));
  assert.notDeepEqual(names, []);
  for (const name of names) rmSync(join(snap, name));
  member.install(undefined);
  member.start(args);
  await member.ready();
}

for (const version of ["3.6.18", "3.7.5"]) {
  test(`${version} is imported with a purged WAL, and with changes of members before and after its snapshot`, () =>
    withUpstream(version, async (cluster, member) => {
      const removed = await cluster.announce({ kind: "appliance" }, { learner: true });
      await purgeWal(member);
      await cluster.remove(removed);
      const added = await cluster.announce({ kind: "appliance" }, { learner: true });
      await put(member, ["last", "1"]);
      const expected = await agreement([member]);
      await startWithoutFiles(member);
      assert.deepEqual(await agreement([member]), expected);
      cluster.startAnnounced(added);
      await cluster.hasCaughtUp(added);
      await cluster.promote(added);
      await member.kill();
      member.start();
      await cluster.ready();
      await agreement(cluster.members);
      assert.doesNotMatch(member.log, /damaged/);
    }));
}

test("a restore of 3.7 is imported without a flag, and a new member gets its keys", () =>
  withUpstream("3.7.5", async (cluster, member) => {
    await put(member, ["restored", "1"]);
    await member.logShows(/updated storage version/, 0);
    await restoreWithUpstream(member, "3.7.5");
    await startWithoutFiles(member, []);
    await cluster.ready();
    const added = await cluster.add({ kind: "appliance" }, { learner: true });
    await cluster.promote(added);
    assert.equal(await eventually("the new member serves", () => get(added, "restored")), "1");
  }));

test("the v2 keys of 3.5 are rebuilt from a complete WAL", () =>
  withUpstream("3.5.37", async (_, member) => {
    assert.equal((await fetch(`${member.clientUrl}/v2/keys/old?value=kept`, { method: "PUT" })).status, 201);
    await fill(member, { puts: 50, prefix: "key " });
    await startWithoutFiles(member);
    assert.match((await member.get("/v2/keys/old"))!.body, /"value":"kept"/);
  }));

for (const [what, prepare] of [
  ["a purge", purgeWal],
  ["a restore", restoreWithUpstream],
] as const) {
  test(`3.5 is refused after ${what}, because its WAL cannot replace the file`, () =>
    withUpstream("3.5.37", async (_, member) => {
      await prepare(member, "3.5.37");
      await assert.rejects(startWithoutFiles(member), /exited before it was healthy/);
      assert.match(member.log, /no intact \.snap file of index \d+, where etcd before 3\.6 keeps its members and v2/);
    }));
}
