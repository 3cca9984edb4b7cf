// What needs the role root at the client port is not open at a peer port without certificates.
// @mixed-versions
import assert from "node:assert/strict";
import { test } from "node:test";
import { TestCa } from "../../../src/platform/tls/testing/test-ca.ts";
import { etcdserverpb, services } from "../../../src/wire/protobuf/index.ts";
import { loopbackHost } from "../../support/addresses.ts";
import { Cluster } from "../../support/cluster/cluster.ts";
import { eventually } from "../../support/cluster/eventually.ts";
import type { ClusterMember } from "../../support/cluster/member.ts";
import { statusOf } from "../../support/cluster/observe.ts";
import { getText } from "../../support/get-text.ts";
import { requireUpstream } from "../../support/upstream.ts";
import { addUsers, UserClient } from "./support/users.ts";

const { AuthEnable, Authenticate } = services["etcdserverpb.Auth"];
const { MemberPromote } = services["etcdserverpb.Cluster"];
const { AuthEnableRequest, AuthenticateRequest, MemberPromoteRequest } = etcdserverpb;

/** @returns the tokens of root, and of a user without permissions */
async function enableAuth({ client }: ClusterMember): Promise<{ root: string; ann: string }> {
  const nobody = new UserClient(client);
  await addUsers(nobody, { root: [], ann: [] });
  await nobody.request(AuthEnable, AuthEnableRequest.create());
  const logIn = async (name: string): Promise<string> =>
    (await client.request(Authenticate, AuthenticateRequest.create({ name, password: name }))).token;
  return { root: await logIn("root"), ann: await logIn("ann") };
}

/** @returns a function that requests the store in the name of another member, and returns the status */
async function storeRequester(cluster: Cluster): Promise<(token?: string) => Promise<number>> {
  const [member] = cluster.members as [ClusterMember];
  const { clusterId } = (await statusOf(member)).header!;
  const other = await cluster.announce({ kind: "appliance" }, { learner: true });
  return async (token) => {
    const headers = {
      "X-Etcd-Cluster-ID": clusterId.toString(16),
      "X-Server-From": other.id.toString(16),
      "X-Server-Version": "3.7.0",
      "X-Min-Cluster-Version": "3.0.0",
      ...(token !== undefined && { Authorization: token }),
    };
    const response = await fetch(`${member.peerUrl}/appliance/store`, { headers });
    await response.arrayBuffer();
    return response.status;
  };
}

test("with authentication enabled, the store is not sent in a response", async () => {
  await Cluster.with({ members: [{ kind: "appliance" }] }, async (cluster) => {
    const request = await storeRequester(cluster);
    assert.equal(await request(), 200);
    const { ann, root } = await enableAuth(cluster.members[0]!);
    const statuses = [await request(), await request("a.1"), await request(ann), await request(root)];
    assert.deepEqual(statuses, [403, 403, 403, 403]);
  });
});

test("authentication of the v2 API protects the store too", async () => {
  const args = ["--enable-v2"];
  await Cluster.with({ members: [{ kind: "appliance" }], args }, async (cluster) => {
    const request = await storeRequester(cluster);
    const auth = `${cluster.members[0]!.clientUrl}/v2/auth`;
    const body = JSON.stringify({ user: "root", password: "root" });
    assert.ok((await fetch(`${auth}/users/root`, { method: "PUT", body })).ok);
    assert.equal(await request(), 200);
    assert.ok((await fetch(`${auth}/enable`, { method: "PUT" })).ok);
    assert.equal(await request(), 403);
  });
});

for (const peerScheme of ["http", "https"] as const) {
  test(`where clients need certificates, only a member's downloads the store over ${peerScheme}`, async (t) => {
    const ca = await TestCa.create(t);
    const hosts = [loopbackHost, "localhost"];
    const tls = { caFile: ca.caFile, ...(await ca.issue("member", { hosts })) };
    await Cluster.with({ members: [1, 2].map(() => ({ kind: "appliance", tls, peerScheme })) }, async (cluster) => {
      const [first, second] = await Promise.all(cluster.members.map(async (one) => (await statusOf(one)).header!));
      const headers = {
        "X-Etcd-Cluster-ID": first!.clusterId.toString(16),
        "X-Server-From": second!.memberId.toString(16),
        "X-Server-Version": "3.7.0",
      };
      const others = [
        await ca.issue("app", { hosts: [], usages: ["clientAuth"] }),
        await ca.issue("app-on-the-host", { hosts, usages: ["clientAuth"] }),
        await ca.issue("app-with-both-usages", { hosts: [] }),
      ];
      const url = `${cluster.members[0]!.peerUrl}/appliance/store`;
      const statuses = [];
      for (const files of [tls, ...others]) {
        const options = { headers, tls: peerScheme === "https" ? { ...tls, ...files } : undefined };
        statuses.push((await getText(url, options))?.status);
      }
      assert.deepEqual(statuses, [peerScheme === "https" ? 200 : 403, 403, 403, 403]);
    });
  });
}

test("a learner is promoted only for an administrator, also through a follower", async () => {
  const members = [{ kind: "appliance" }, { kind: "appliance" }] as const;
  await Cluster.with({ members }, async (cluster) => {
    const learner = await cluster.add({ kind: "appliance" }, { learner: true });
    const leader = await cluster.leader();
    const follower = cluster.members.find((member) => member !== leader)!;
    const { ann, root } = await enableAuth(leader);
    const post = async (headers: Record<string, string>): Promise<string> => {
      const url = `${leader.peerUrl}/members/promote/${learner.id}`;
      return (await fetch(url, { method: "POST", headers })).text();
    };
    assert.match(await post({}), /user name is empty/);
    assert.match(await post({ Authorization: ann }), /permission denied/);
    const request = MemberPromoteRequest.create({ id: learner.id });
    const promoted = await eventually("the learner is promoted", () =>
      new UserClient(follower.client, root).request(MemberPromote, request),
    );
    assert.equal(promoted.members.find(({ id }) => id === learner.id)?.isLearner, false);
  });
});

/** The ID is no member's, so this error shows that the leader has accepted the caller. */
const unknownId = MemberPromoteRequest.create({ id: 1n });
const notFound = /member not found/;

test("with peer certificates, a follower forwards a promotion for a client without a token", async (t) => {
  const ca = await TestCa.create(t);
  const issued = await ca.issue("root", { hosts: [loopbackHost, "localhost"] });
  const tls = { caFile: ca.caFile, ...issued };
  const members = [1, 2].map(() => ({ kind: "appliance", tls }) as const);
  await Cluster.with({ members }, async (cluster) => {
    const [follower] = await cluster.followers();
    await enableAuth(follower!);
    assert.match(await new UserClient(follower!.client).try(MemberPromote, unknownId), notFound);
  });
});

test("upstream members and the appliance accept each other's forwarded promotions", async (t) => {
  if (requireUpstream(t, "etcd") === undefined) return;
  const members = [{ kind: "appliance" }, { kind: "upstream" }] as const;
  await Cluster.with({ members }, async (cluster) => {
    const [own, upstream] = cluster.members as [ClusterMember, ClusterMember];
    await cluster.moveLeader(upstream);
    const { version } = await statusOf(upstream);
    if (version.startsWith("3.4.")) return t.skip("3.4 neither forwards nor reads the token");
    const { root } = await enableAuth(upstream);
    assert.match(await new UserClient(own.client, root).try(MemberPromote, unknownId), notFound);
    const { MoveLeader } = services["etcdserverpb.Maintenance"];
    const move = etcdserverpb.MoveLeaderRequest.create({ targetId: own.id });
    await new UserClient(upstream.client, root).request(MoveLeader, move);
    assert.match(await new UserClient(upstream.client, root).try(MemberPromote, unknownId), notFound);
  });
});
