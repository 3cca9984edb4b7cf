// @mixed-versions
import { type TestContext, test } from "node:test";
import { Cluster } from "../../support/cluster/cluster.ts";
import type { MemberKind } from "../../support/cluster/member.ts";
import { requireUpstream } from "../../support/upstream.ts";
import {
  alarmsOfEveryMember,
  awayUntilSnapshot,
  catchUpArgs,
  leasesThroughEveryMember,
  membersComeAndGo,
  mixedArgs,
  restartsOfEveryMember,
  smallQuotaBytes,
  spaceRunsOut,
  writesThroughEveryMember,
} from "./mixed-scenarios.ts";

const args = [...mixedArgs, "--strict-reconfig-check=false"];

async function withLeaderOf(cluster: Cluster, kind: MemberKind): Promise<void> {
  if ((await cluster.leader()).kind !== kind) await cluster.moveLeader(cluster.of(kind)[0]!);
}

/** Not a subtest: its errors must end the cluster's test, with the members' logs. */
async function step(
  t: TestContext,
  { name, scenario }: { readonly name: string; scenario(): Promise<void> },
): Promise<void> {
  const startMs = performance.now();
  try {
    await scenario();
  } catch (error) {
    throw new Error(`${name}: ${error instanceof Error ? error.message : error}`, { cause: error });
  }
  t.diagnostic(`${name}: ${Math.round(performance.now() - startMs)} ms`);
}

async function everything(t: TestContext, kinds: readonly MemberKind[]): Promise<void> {
  if (requireUpstream(t, "etcd") === undefined) return;
  const members = kinds.map((kind) => ({ kind, args: catchUpArgs(kind) }));
  await Cluster.with({ members, args }, async (cluster) => {
    for (const [leading, other] of [
      ["upstream", "appliance"],
      ["appliance", "upstream"],
    ] as const) {
      const run = async (name: string, scenario: () => Promise<void>): Promise<void> => {
        await withLeaderOf(cluster, leading);
        await step(t, { name: `${name}, a leader that is ${leading}`, scenario });
      };
      await run("puts, transactions, a compaction", () => writesThroughEveryMember(cluster));
      await run("leases", () => leasesThroughEveryMember(cluster));
      await run("alarms", () => alarmsOfEveryMember(cluster));
      await run("a snapshot to a member that was away", () => awayUntilSnapshot(cluster, cluster.of(other)[0]!));
      await run("members that come and go", () => membersComeAndGo(cluster, other));
    }
    await step(t, { name: "restarts", scenario: () => restartsOfEveryMember(cluster) });
  });
}

test("two upstream members and one of the appliance are one cluster", async (t) => {
  await everything(t, ["upstream", "upstream", "appliance"]);
});

test("one upstream member and two of the appliance are one cluster", async (t) => {
  await everything(t, ["upstream", "appliance", "appliance"]);
});

test("a member of the appliance that was away gets the files of a leader of the appliance", async (t) => {
  if (requireUpstream(t, "etcd") === undefined) return;
  const kinds = ["appliance", "appliance", "upstream"] as const;
  const members = kinds.map((kind) => ({ kind, args: catchUpArgs(kind) }));
  await Cluster.with({ members, args }, async (cluster) => {
    await withLeaderOf(cluster, "appliance");
    const leader = await cluster.leader();
    await awayUntilSnapshot(cluster, cluster.of("appliance").find((member) => member !== leader)!);
    await restartsOfEveryMember(cluster);
  });
});

async function spaceRunsOutOn(t: TestContext, kind: MemberKind): Promise<void> {
  if (requireUpstream(t, "etcd") === undefined) return;
  const small = { kind, args: ["--quota-backend-bytes", String(smallQuotaBytes)] };
  const members = [{ kind: "upstream" }, { kind: "appliance" }, small] as const;
  await Cluster.with({ members }, async (cluster) => {
    await spaceRunsOut(cluster, cluster.members[2]!);
  });
}

test("an upstream member without space stops writes on all members until the alarm is disarmed", async (t) => {
  await spaceRunsOutOn(t, "upstream");
});

test("a member of the appliance without space stops writes on all members until the alarm is disarmed", async (t) => {
  await spaceRunsOutOn(t, "appliance");
});
