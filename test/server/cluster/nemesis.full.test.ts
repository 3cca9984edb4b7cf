import assert from "node:assert/strict";
import { test } from "node:test";
import { SeededRandom } from "../../../src/platform/base/testing/seeded-random.ts";
import { byTier, testSeed as seed } from "../../../src/platform/base/testing/test-run.ts";
import { Cluster, quickElections } from "../../support/cluster/cluster.ts";
import { Load } from "../../support/cluster/load.ts";
import type { ClusterMember } from "../../support/cluster/member.ts";
import { requireUpstream } from "../../support/upstream.ts";

/** CLUSTER_ROUNDS and TEST_SEED repeat a run, though its timing also depends on the machine. */
const rounds = Number(process.env.CLUSTER_ROUNDS ?? byTier({ gate: 3, full: 4, explore: 8 }));
/** Members of the appliance keep so little of the log that a member that was away needs a snapshot under load. */
const args = [...quickElections, "--snapshot-count", "100"];
const shortLogMember = { kind: "appliance", args: ["--experimental-snapshot-catchup-entries", "10"] } as const;
const writesMeanwhileMax = 200;

/** Each returns how to end it. */
const faults: Record<string, (member: ClusterMember) => Promise<() => void>> = {
  kill: async (member) => {
    await member.kill();
    return () => member.start();
  },
  stop: async (member) => {
    await member.stop();
    return () => member.start();
  },
  hang: async (member) => {
    member.suspend();
    return () => member.resume();
  },
  // Also while it starts and catches up.
  "kill twice": async (member) => {
    await member.kill();
    member.start();
    await new Promise((resolve) => setTimeout(resolve, 300));
    await member.kill();
    return () => member.start();
  },
};

function snapshotsTaken(cluster: Cluster): number {
  const logs = cluster.members.map(({ log }) => log);
  return logs.join("").split('"received and saved database snapshot"').length - 1;
}

test(`members of both kinds survive ${rounds} failures under load, and need snapshots`, async (t) => {
  if (requireUpstream(t, "etcd") === undefined) return;
  const random = new SeededRandom(seed);
  const pick = <T>(list: readonly T[]): T => list[random.below(list.length)]!;
  const members = [{ kind: "upstream" }, shortLogMember, shortLogMember] as const;
  const done: string[] = [];
  try {
    await Cluster.with({ members, args }, async (cluster) => {
      const load = await Load.start(cluster, { seed });
      for (let round = 0; round < rounds; round++) {
        await load.goesOn();
        // Half of the time the leader, so that elections and snapshots coincide.
        const leader = await cluster.leader();
        const member = random.below(2) === 0 ? leader : pick(cluster.members);
        const name = pick(Object.keys(faults));
        done.push(`${name} ${member.name}${member === leader ? ", the leader" : ""}`);
        const recover = await faults[name]!(member);
        await load.goesOn(1 + random.below(writesMeanwhileMax));
        recover();
        await cluster.ready();
      }
      const { writes, unknown } = await load.finish();
      const snapshots = snapshotsTaken(cluster);
      t.diagnostic(`seed ${seed}: ${writes} writes, ${unknown} unknown, ${snapshots} snapshots`);
      assert.ok(snapshots > 0, "at least one member needed a snapshot");
    });
  } catch (error) {
    const text = error instanceof Error ? error.message : String(error);
    throw new Error(`TEST_SEED=${seed}, ${done.join("; ")}: ${text}`, { cause: error });
  }
});
