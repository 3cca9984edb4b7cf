// Three upstream members that are killed while they write, each with a different end of its log and of its store.
// @weight core

import assert from "node:assert/strict";
import { rm } from "node:fs/promises";
import { type TestContext, test } from "node:test";
import { etcdserverpb, services } from "../../../src/wire/protobuf/index.ts";
import { Cluster } from "../../support/cluster/cluster.ts";
import { eventually } from "../../support/cluster/eventually.ts";
import { ClusterMember } from "../../support/cluster/member.ts";
import { agreedLeader } from "../../support/cluster/observe.ts";
import { requireUpstream } from "../../support/upstream.ts";
import { startWriters } from "./acknowledged-writes.ts";
import { etcdutlOutput } from "./etcdutl.ts";

const { HashKVRequest, RangeRequest } = etcdserverpb;
const { HashKV } = services["etcdserverpb.Maintenance"];
const { Range } = services["etcdserverpb.KV"];

/** A member of the appliance that replaces a killed upstream one, with its data. */
async function takePlaceOf(t: TestContext, upstream: ClusterMember): Promise<ClusterMember> {
  const peer = upstream.peerUrl.replace("http://", "");
  const place = { client: upstream.endpoint, peer, launcher: [] };
  const member = await ClusterMember.create({ kind: "appliance", name: upstream.name, place });
  t.after(() => member.dispose());
  await rm(member.dataDir, { recursive: true });
  t.diagnostic(await etcdutlOutput("import", upstream.dataDir, "--data-dir", member.dataDir));
  member.start([]);
  return member;
}

test("a cluster whose members were all killed at once is imported with everything acknowledged", async (t) => {
  if (requireUpstream(t, "etcd") === undefined) return;
  const members = Array.from({ length: 3 }, () => ({ kind: "upstream" as const }));
  await Cluster.with({ members, args: ["--snapshot-count", "700"] }, async (cluster) => {
    const writers = await startWriters(t, cluster.endpoints);
    await Promise.all(cluster.members.map((member) => member.kill()));
    await writers.ended;
    const appliance = await Promise.all(cluster.members.map((member) => takePlaceOf(t, member)));
    await Promise.all(appliance.map((member) => member.ready()));
    await eventually("the members name one leader", () => agreedLeader(appliance));
    for (const { endpoint } of appliance) await writers.check(endpoint);
    const all = RangeRequest.create({ key: Buffer.of(0), rangeEnd: Buffer.of(0), limit: 1n });
    const { header } = await appliance[0]!.client.request(Range, all);
    const revision = BigInt(header!.revision);
    const hashes: number[] = [];
    for (const { client } of appliance) {
      // A linearizable read: the member has then applied what the others have.
      await client.request(Range, all);
      hashes.push((await client.request(HashKV, HashKVRequest.create({ revision }))).hash);
    }
    assert.equal(new Set(hashes).size, 1, `${hashes}`);
    await Promise.all(appliance.map((member) => member.stop()));
  });
});
