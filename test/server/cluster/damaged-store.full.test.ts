// Goal: a member with a damaged or lost store recovers by itself. Method: the store is damaged while the member is
// down, and its WAL cannot be replayed, so it needs the data of the others.
import assert from "node:assert/strict";
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { TestCa } from "../../../src/platform/tls/testing/test-ca.ts";
import { etcdserverpb, services } from "../../../src/wire/protobuf/index.ts";
import { loopbackHost } from "../../support/addresses.ts";
import { Cluster } from "../../support/cluster/cluster.ts";
import type { ClusterMember, MemberKind } from "../../support/cluster/member.ts";
import { agreement } from "../../support/cluster/observe.ts";
import { fill, get, preventReplay, put } from "../../support/cluster/requests.ts";
import { requireUpstream } from "../../support/upstream.ts";
import { addUsers, logIn, UserClient } from "../auth/support/users.ts";

const { AuthDisableRequest, AuthEnableRequest, PutRequest, RangeRequest } = etcdserverpb;
const { Auth, KV } = { Auth: services["etcdserverpb.Auth"], KV: services["etcdserverpb.KV"] };

const args = ["--snapshot-count", "20", "--enable-v2"];

/**
 * Members of 3.4 do not report the position of their store, so a member of the appliance is eventually used as the
 * source.
 */
const clusters: readonly (readonly MemberKind[])[] = [
  ["appliance", "appliance", "appliance"],
  ["appliance", "upstream", "appliance"],
];

for (const kinds of clusters) {
  test(`a member without its backend rebuilds it from another member: ${kinds.join(", ")}`, async (t) => {
    if (kinds.includes("upstream") && requireUpstream(t, "etcd") === undefined) return;
    await Cluster.with({ members: kinds.map((kind) => ({ kind })), args }, async (cluster) => {
      const [spoiled, , third] = cluster.members as [ClusterMember, ClusterMember, ClusterMember];
      await cluster.moveLeader(third);
      await preventReplay(third);
      await fill(third, { puts: 300, prefix: "key ", value: "x".repeat(1_000) });
      await cluster.hasCaughtUp(spoiled);
      await spoiled.kill();
      await rm(join(spoiled.dataDir, "member/store"), { recursive: true });
      await put(third, ["while it was away", "written"]);
      const from = spoiled.logEnd;
      spoiled.start();
      await spoiled.logShows(/rebuilt the backend from another member/, from);
      await spoiled.ready();
      await put(spoiled, ["afterwards", "written"]);
      await agreement(cluster.members);
      assert.equal(await get(spoiled, "while it was away"), "written");
    });
  });
}

test("a member without its backend rebuilds it from another member with authentication enabled, over TLS", async (t) => {
  const ca = await TestCa.create(t);
  const hosts = [loopbackHost, "localhost"];
  const tls = { caFile: ca.caFile, ...(await ca.issue("member", { hosts })) };
  const members = [1, 2, 3].map(() => ({ kind: "appliance", tls }) as const);
  await Cluster.with({ members, args }, async (cluster) => {
    const [spoiled, , third] = cluster.members as [ClusterMember, ClusterMember, ClusterMember];
    await cluster.moveLeader(third);
    await preventReplay(third);
    await fill(third, { puts: 300, prefix: "key ", value: "x".repeat(1_000) });
    await cluster.hasCaughtUp(spoiled);
    const nobody = new UserClient(third.client);
    await addUsers(nobody, { root: [], reader: [{ kind: "READ", key: "key 1" }] });
    await nobody.request(Auth.AuthEnable, AuthEnableRequest.create());
    const root = await logIn(third.client, "root");
    await spoiled.kill();
    await rm(join(spoiled.dataDir, "member/store"), { recursive: true });
    const [key, value] = [Buffer.from("while it was away"), Buffer.from("written")];
    await root.request(KV.Put, PutRequest.create({ key, value }));
    const from = spoiled.logEnd;
    spoiled.start();
    await spoiled.logShows(/rebuilt the backend from another member/, from);
    await spoiled.ready();
    const rootThere = await logIn(spoiled.client, "root");
    const { kvs } = await rootThere.request(KV.Range, RangeRequest.create({ key }));
    assert.deepEqual(kvs[0]?.value, value);
    const reader = await logIn(spoiled.client, "reader");
    assert.match(String(await reader.try(KV.Range, RangeRequest.create({ key }))), /permission denied/);
    await root.request(Auth.AuthDisable, AuthDisableRequest.create());
    await agreement(cluster.members);
  });
});
