// Goal: what docs/how-to/upgrade.md says about releases 1.0, whose data format is 2, and 1.1. Method: the real releases
// are built from this repository's history, and members change between them and the programs under test.
import assert from "node:assert/strict";
import { renameSync, rmSync } from "node:fs";
import { dirname, join } from "node:path";
import { before, test } from "node:test";
import { buildRelease, firstFormat3Commit, lastFormat2Commit } from "../../scripts/upstream/build-release.ts";
import { applianceVersion } from "../../src/platform/base/index.ts";
import { SeededRandom } from "../../src/platform/base/testing/seeded-random.ts";
import { testSeed } from "../../src/platform/base/testing/test-run.ts";
import { etcdserverpb, services } from "../../src/wire/protobuf/index.ts";
import { etcdutlOutput } from "../bin/etcdutl/etcdutl.ts";
import { addUsers, logIn, UserClient } from "../server/auth/support/users.ts";
import { alarmsOfEveryMember, membersComeAndGo, restartsOfEveryMember } from "../server/cluster/mixed-scenarios.ts";
import { v2StateOf, writeV2 } from "../server/v2/v2-data.ts";
import { Cluster } from "../support/cluster/cluster.ts";
import { Load } from "../support/cluster/load.ts";
import type { ClusterMember } from "../support/cluster/member.ts";
import { agreement } from "../support/cluster/observe.ts";
import { compact, fill, get, grant, put } from "../support/cluster/requests.ts";
import { waitForClusterVersion } from "../support/cluster/versions.ts";
import { runCommand } from "../support/command.ts";
import { temporaryDirectory } from "../support/temporary-directory.ts";
import { migrationMessage } from "./samples.ts";

const { AuthDisableRequest, AuthEnableRequest, RangeRequest } = etcdserverpb;
const { AuthDisable, AuthEnable } = services["etcdserverpb.Auth"];
const { Range } = services["etcdserverpb.KV"];

/** The WAL soon begins at a snapshot, so it cannot replace a store, and a member that was away needs a snapshot. */
const args = ["--enable-v2", "--snapshot-count=50", "--snapshot-catchup-entries=10"];
const random = new SeededRandom(testSeed);

/** The path of 1.0's `etcd`. */
let release: string;

before(async () => {
  release = await buildRelease(lastFormat2Commit);
});

/** @param programs of each member; undefined for the one under test */
function withCluster(programs: readonly (string | undefined)[], work: (cluster: Cluster) => Promise<void>) {
  const members = programs.map((program) => ({ kind: "appliance", ...(program && { program }) }) as const);
  return Cluster.with({ members, args }, work);
}

/** Writes keys with a compacted history, a lease, v2 keys, and a user who may read only the key with its name. */
async function writeAllKinds(member: ClusterMember, name: string): Promise<void> {
  await addUsers(new UserClient(member.client), { [name]: [{ kind: "READ", key: name }] });
  await writeV2(member.endpoint, random, 20);
  await fill(member, { puts: 100, prefix: "key ", value: random.bytes(10_000) });
  await compact(member, await put(member, [name, name], { lease: await grant(member, 6_000) }));
  await fill(member, { puts: 150, prefix: "key ", value: name });
}

/** All members have the same keys, leases and v2 keys, and let these users log in and read only their own key. */
async function assertSameData({ members }: Cluster, users: readonly string[]): Promise<void> {
  await agreement(members);
  const first = members[0]!;
  const v2 = await v2StateOf(first.endpoint);
  for (const member of members) assert.deepEqual(await v2StateOf(member.endpoint), v2, member.name);
  const nobody = new UserClient(first.client);
  await nobody.request(AuthEnable, AuthEnableRequest.create());
  for (const { client } of members) {
    for (const name of users) {
      const user = await logIn(client, name);
      const { kvs } = await user.request(Range, RangeRequest.create({ key: Buffer.from(name) }));
      assert.equal(String(kvs[0]?.value), name);
      assert.match(await user.try(Range, RangeRequest.create({ key: Buffer.from("key 1") })), /permission denied/);
    }
  }
  await (await logIn(first.client, "root")).request(AuthDisable, AuthDisableRequest.create());
}

/** Restarts the member with another program, and waits until it logs this and the cluster is healthy. */
async function restart(
  cluster: Cluster,
  { member, program, logs }: { member: ClusterMember; program: string | undefined; logs: string },
): Promise<void> {
  await member.stop();
  const from = member.logEnd;
  member.install(program);
  member.start();
  await member.logShows(new RegExp(logs), from);
  await cluster.ready();
}

test("a cluster is upgraded from 1.0 and rolled back, one member at a time, while clients write", () =>
  withCluster([release, release, release], async (cluster) => {
    const leader = await cluster.leader();
    await addUsers(new UserClient(leader.client), { root: [] });
    await writeAllKinds(leader, "before");
    const load = await Load.start(cluster, { seed: testSeed });
    for (const member of cluster.members) {
      await load.goesOn();
      await restart(cluster, { member, program: undefined, logs: migrationMessage });
      assert.doesNotMatch(member.log, /damaged/);
    }
    await load.goesOn();
    await load.finish();
    await writeAllKinds(leader, "upgraded");
    await assertSameData(cluster, ["before", "upgraded"]);

    const later = await Load.start(cluster, { seed: testSeed });
    for (const member of cluster.members) {
      await later.goesOn();
      await restart(cluster, { member, program: release, logs: "rebuilt the backend from another member" });
    }
    await later.goesOn();
    await later.finish();
    await assertSameData(cluster, ["before", "upgraded"]);
  }));

test("a cluster is upgraded from 1.1 and rolled back without a repair, while clients write", async () => {
  const previous = await buildRelease(firstFormat3Commit);
  await withCluster([previous, previous, previous], async (cluster) => {
    const first = cluster.members[0]!;
    await addUsers(new UserClient(first.client), { root: [] });
    const users: string[] = [];
    for (const program of [undefined, previous]) {
      users.push(`user${users.length}`);
      await writeAllKinds(first, users.at(-1)!);
      const load = await Load.start(cluster, { seed: testSeed });
      for (const member of cluster.members) {
        await load.goesOn();
        await restart(cluster, { member, program, logs: "ready to serve client requests" });
        // A later release learns from this whether all members support a feature.
        const probe = await (await fetch(`${member.peerUrl}/raft/probing`)).text();
        assert.equal(JSON.parse(probe).traits.release, program === undefined ? applianceVersion : "1.1.0");
        // Each release leads followers of the other.
        await cluster.moveLeader(member);
      }
      await load.goesOn();
      await load.finish();
      await assertSameData(cluster, users);
    }
    for (const { log } of cluster.members) assert.doesNotMatch(log, /damaged|rebuilt the backend/);
  });
});

test("a cluster of both releases handles alarms, new members and restarts, whichever release leads", () =>
  withCluster([release, undefined, undefined], async (cluster) => {
    await writeAllKinds(cluster.members[0]!, "before");
    for (const leader of cluster.members.slice(0, 2)) {
      await cluster.moveLeader(leader);
      await alarmsOfEveryMember(cluster);
      await membersComeAndGo(cluster, "appliance");
    }
    await restartsOfEveryMember(cluster);
  }));

for (const sender of ["1.0", "this release"] as const) {
  test(`a snapshot of ${sender} brings keys, leases, v2 keys and users to a member of the other release`, () => {
    const [sending, receiving] = sender === "1.0" ? [release, undefined] : [undefined, release];
    return withCluster([sending, sending, receiving], async (cluster) => {
      const [leader, , away] = cluster.members as [ClusterMember, ClusterMember, ClusterMember];
      await cluster.moveLeader(leader);
      await addUsers(new UserClient(leader.client), { root: [] });
      await away.stop();
      await writeAllKinds(leader, "away");
      const from = away.logEnd;
      away.start();
      const format = sender === "1.0" ? "files" : "bolt";
      await away.logShows(new RegExp(`"created a backend from the leader's snapshot".*"${format}"`), from);
      await cluster.ready();
      await assertSameData(cluster, ["away"]);
      // What it received is durable.
      await away.kill();
      away.start();
      await cluster.ready();
      await assertSameData(cluster, ["away"]);
      assert.doesNotMatch(away.log, /damaged/);
    });
  });
}

test("a single member returns to 1.0 by an export and an import, also after 1.0 has rejected its data", (t) =>
  withCluster([release], async (cluster) => {
    const member = cluster.members[0]!;
    await addUsers(new UserClient(member.client), { root: [] });
    await writeAllKinds(member, "before");
    await restart(cluster, { member, program: undefined, logs: migrationMessage });
    await writeAllKinds(member, "upgraded");
    // Each change of the cluster version increases the index of the v2 store, but not those of its keys.
    const readData = async (): Promise<string> =>
      JSON.stringify([await agreement([member]), await v2StateOf(member.endpoint)], (name, value) =>
        name === "index" ? undefined : value,
      );
    const expected = await readData();
    await member.stop();

    member.install(release);
    // systemd starts it again after it has exited.
    for (let start = 0; start < 2; start++) {
      member.start();
      assert.equal((await member.exited).code, 1);
    }
    const store = join(member.dataDir, "member/store");
    rmSync(store, { recursive: true });
    renameSync(`${store}.damaged`, store);

    const exported = join(await temporaryDirectory(t), "exported");
    await etcdutlOutput("export", member.dataDir, "--data-dir", exported, "--target-version", "3.5");
    rmSync(member.dataDir, { recursive: true });
    const imported = await runCommand(join(dirname(release), "etcdutl"), [
      "import",
      exported,
      "--data-dir",
      member.dataDir,
    ]);
    assert.equal(imported.exit, 0, imported.stderr);
    member.start();
    await cluster.ready();
    await waitForClusterVersion(cluster, "3.7.0");
    assert.equal(await readData(), expected);
    await assertSameData(cluster, ["before", "upgraded"]);
    await put(member, ["afterwards", "written"]);
    assert.equal(await get(member, "afterwards"), "written");
  }));
