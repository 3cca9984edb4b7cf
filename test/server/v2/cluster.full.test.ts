// Members of upstream etcd up to 3.5 and appliances agree on the v2 keys, whoever leads, and however a member got them:
// by the log or by a snapshot.

import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { SeededRandom } from "../../../src/platform/base/testing/seeded-random.ts";
import { testSeed as seed } from "../../../src/platform/base/testing/test-run.ts";
import { Cluster } from "../../support/cluster/cluster.ts";
import { eventually } from "../../support/cluster/eventually.ts";
import type { MemberKind } from "../../support/cluster/member.ts";
import { requireUpstreamMinor } from "../../support/upstream.ts";
import { awayUntilSnapshot, catchUpArgs, mixedArgs } from "../cluster/mixed-scenarios.ts";
import { requestV2 } from "./v2-client.ts";
import { v2StateOf, writeV2 } from "./v2-data.ts";

const args = [...mixedArgs, "--enable-v2"];

async function agree(cluster: Cluster): Promise<void> {
  const states = await Promise.all(cluster.members.map(({ endpoint }) => v2StateOf(endpoint)));
  for (const state of states) assert.deepEqual(state, states[0]);
}

/** Keys with short TTLs, written through every member, expire on all members. */
async function expire(cluster: Cluster): Promise<void> {
  const keys = cluster.members.map(({ name }) => `/v2/keys/short/${name}`);
  const send = (endpoint: string, method: string, path: string, body?: string) =>
    requestV2(endpoint, { method, path, ...(body !== undefined && { body }) });
  await Promise.all(cluster.members.map(({ endpoint }, n) => send(endpoint, "PUT", keys[n]!, "value=x&ttl=1")));
  await eventually("the keys have expired on all members", async () => {
    const responses = cluster.members.flatMap(({ endpoint }) => keys.map((key) => send(endpoint, "GET", key)));
    return (await Promise.all(responses)).every(({ status }) => status === 404);
  });
}

async function assertV2Agreement(t: TestContext, kinds: readonly MemberKind[]): Promise<void> {
  t.diagnostic(`TEST_SEED=${seed}`);
  const random = new SeededRandom(seed);
  const members = kinds.map((kind) => ({ kind, args: catchUpArgs(kind) }));
  await Cluster.with({ members, args }, async (cluster) => {
    for (const leading of new Set(kinds)) {
      await cluster.moveLeader(cluster.of(leading)[0]!);
      for (const { endpoint } of cluster.members) await writeV2(endpoint, random, 30);
      await agree(cluster);
      await expire(cluster);
      await agree(cluster);
      const [away] = await cluster.followers();
      const { endpoint } = await cluster.leader();
      await Promise.all([awayUntilSnapshot(cluster, away!), writeV2(endpoint, random, 400)]);
      await agree(cluster);
    }
    for (const kind of new Set(kinds)) {
      const added = await cluster.add({ kind });
      await agree(cluster);
      await cluster.remove(added);
      await added.stop();
    }
    await agree(cluster);
  });
}

test("appliances agree on v2 keys", (t) => assertV2Agreement(t, ["appliance", "appliance", "appliance"]));

test("two appliances and an upstream member agree on v2 keys", async (t) => {
  if (!requireUpstreamMinor(t, { max: 5 })) return;
  await assertV2Agreement(t, ["appliance", "upstream", "appliance"]);
});

test("two upstream members and an appliance agree on v2 keys", async (t) => {
  if (!requireUpstreamMinor(t, { max: 5 })) return;
  await assertV2Agreement(t, ["upstream", "appliance", "upstream"]);
});

test("v2 keys stay on appliances while upstream members without a v2 store lead", async (t) => {
  if (!requireUpstreamMinor(t, { min: 6 })) return;
  t.diagnostic(`TEST_SEED=${seed}`);
  const random = new SeededRandom(seed);
  const members = [
    { kind: "appliance", args: ["--enable-v2", ...catchUpArgs("appliance")] },
    { kind: "upstream" },
    { kind: "appliance", args: ["--enable-v2", ...catchUpArgs("appliance")] },
  ] as const;
  await Cluster.with({ members, args: mixedArgs }, async (cluster) => {
    const appliance = cluster.of("appliance");
    for (const { endpoint } of appliance) await writeV2(endpoint, random, 100);
    await cluster.moveLeader(cluster.of("upstream")[0]!);
    await writeV2(appliance[0]!.endpoint, random, 100);
    await awayUntilSnapshot(cluster, appliance[1]!);
    const [one, other] = await Promise.all(appliance.map(({ endpoint }) => v2StateOf(endpoint)));
    assert.deepEqual(one, other);
    await cluster.add({ kind: "upstream" });
  });
});
