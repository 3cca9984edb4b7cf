import assert from "node:assert/strict";
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { Cluster } from "../../support/cluster/cluster.ts";
import { eventually } from "../../support/cluster/eventually.ts";
import type { ClusterMember } from "../../support/cluster/member.ts";
import { agreement } from "../../support/cluster/observe.ts";
import { compact, defragment, fill, get, put } from "../../support/cluster/requests.ts";

const value = "the value that the disk damages";

function flipBitInValue({ dataDir }: ClusterMember): void {
  const names = readdirSync(dataDir, { recursive: true, encoding: "utf8" }).filter((name) => name.endsWith(".seg"));
  const paths = names.map((name) => join(dataDir, name)).filter((path) => readFileSync(path).includes(value));
  assert.equal(paths.length, 1, "one segment has the value");
  const bytes = readFileSync(paths[0]!);
  bytes[bytes.indexOf(value)]! ^= 1;
  writeFileSync(paths[0]!, bytes);
}

test("a member returns an error for a damaged value, and then rebuilds its backend", async () => {
  const members = [1, 2, 3].map(() => ({ kind: "appliance" }) as const);
  await Cluster.with({ members, args: ["--snapshot-count", "20"] }, async (cluster) => {
    const [damaged, , leader] = cluster.members as [ClusterMember, ClusterMember, ClusterMember];
    await cluster.moveLeader(leader);
    await put(leader, ["damaged", "replaced"]);
    await compact(leader, await put(leader, ["damaged", value]));
    await fill(leader, { puts: 100, prefix: "key ", value: "x".repeat(1_000) });
    await agreement(cluster.members);
    // This seals the segment, and a start does not read the values of a sealed one.
    await defragment(damaged);
    await damaged.stop();
    flipBitInValue(damaged);

    const from = damaged.logEnd;
    damaged.start();
    await damaged.ready();
    await assert.rejects(get(damaged, "damaged"), /Range: code/);
    await put(leader, ["while it was away", "written"]);
    await damaged.logShows(/rebuilt the backend from the WAL/, from);
    await damaged.ready();
    assert.equal(await eventually("it serves", () => get(damaged, "damaged")), value);
    assert.equal(await get(damaged, "while it was away"), "written");
    await agreement(cluster.members);
  });
});
