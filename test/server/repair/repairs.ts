import assert from "node:assert/strict";
import type { DataCondition } from "../../../src/platform/base/index.ts";
import { Cluster } from "../../support/cluster/cluster.ts";
import { eventually } from "../../support/cluster/eventually.ts";
import type { ClusterMember, MemberSpec } from "../../support/cluster/member.ts";
import { agreement } from "../../support/cluster/observe.ts";
import { defragment, fill, get, put } from "../../support/cluster/requests.ts";

const quickChecks = ["--data-check-interval", "500ms", "--snapshot-count", "20"];
export const appliance: MemberSpec = { kind: "appliance" };
export type Three = [ClusterMember, ClusterMember, ClusterMember];

/** A cluster whose WALs begin with a snapshot, and whose backends have the key "first" on disk. */
export function withData(
  members: readonly MemberSpec[],
  work: (cluster: Cluster, members: Three) => Promise<void>,
): Promise<void> {
  const specs = members.map((one) =>
    one.kind === "upstream" ? one : { ...one, args: [...quickChecks, ...(one.args ?? [])] },
  );
  return Cluster.with({ members: specs }, async (cluster) => {
    await put(cluster.members[0]!, ["first", "right"]);
    await fill(cluster.members[0]!, { puts: 60, prefix: "key ", value: "x".repeat(200) });
    await agreement(cluster.members);
    await Promise.all(cluster.members.map(defragment));
    await work(cluster, cluster.members as Three);
  });
}

export function awaitCondition(
  member: ClusterMember,
  wanted: (found: DataCondition) => boolean,
): Promise<DataCondition> {
  return eventually(`${member.name} has the expected condition`, async () => {
    const found = JSON.parse((await member.get("/appliance/integrity"))!.body) as DataCondition;
    assert.ok(wanted(found), JSON.stringify(found));
    return found;
  });
}

/** @returns the cause of the last repair */
export async function awaitRepairs(member: ClusterMember, count: number): Promise<string> {
  const { repairs } = await awaitCondition(
    member,
    (found) => found.state === "intact" && found.repairs.length === count,
  );
  await member.ready();
  assert.equal(await eventually(`${member.name} serves`, () => get(member, "first")), "right");
  return repairs.at(-1)!.cause;
}
