// Calls at a member that cannot serve them now: a learner, and a follower whose leader has just been killed. Each is
// made directly and through both proxies.
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { Client } from "../../../src/client/core/index.ts";
import { etcdserverpb, services } from "../../../src/wire/protobuf/index.ts";
import { startSubProgram } from "../../proxy/grpc/support/sub-program.ts";
import { ProxyProcess } from "../../proxy/reverse/support/proxy-process.ts";
import { freeAddress } from "../../support/addresses.ts";
import { Cluster } from "../../support/cluster/cluster.ts";
import { eventually } from "../../support/cluster/eventually.ts";
import type { ClusterMember } from "../../support/cluster/member.ts";
import { waitForClusterVersion } from "../../support/cluster/versions.ts";
import { EtcdClient } from "../../support/etcd-client.ts";

const { LeaseGrantRequest, LeaseKeepAliveRequest, PutRequest, RangeRequest, WatchCreateRequest, WatchRequest } =
  etcdserverpb;
const { Put, Range } = services["etcdserverpb.KV"];
const { LeaseGrant, LeaseKeepAlive } = services["etcdserverpb.Lease"];
const { Downgrade } = services["etcdserverpb.Maintenance"];
const { DowngradeAction, DowngradeRequest } = etcdserverpb;
const { Watch } = services["etcdserverpb.Watch"];
const key = Buffer.from("k");
const put = PutRequest.create({ key });
const watch = WatchRequest.create({ createRequest: WatchCreateRequest.create({ key }) });
const appliance = { kind: "appliance" } as const;

async function startGrpcProxy(t: TestContext, members: readonly ClusterMember[]): Promise<EtcdClient> {
  const endpoints = members.map(({ clientUrl }) => clientUrl).join();
  const client = new EtcdClient((await startSubProgram(t, "grpc-proxy", ["--endpoints", endpoints])).address);
  t.after(() => client.close());
  return client;
}

test("a learner's error has the code of the cluster version, and clients fail over with either", async (t) => {
  await Cluster.with({ members: [appliance] }, async (cluster) => {
    const voter = await cluster.leader();
    const learner = await cluster.add(appliance, { learner: true });
    const lease = await voter.client.request(LeaseGrant, LeaseGrantRequest.create({ ttl: 600n }));
    for (const [minor, code] of [
      [7, 9],
      [6, 9],
      [5, 14],
    ] as const) {
      const downgrade = DowngradeRequest.create({ action: DowngradeAction.ENABLE, version: `3.${minor}` });
      if (minor < 7) await voter.client.request(Downgrade, downgrade);
      await waitForClusterVersion(cluster, `3.${minor}.0`);
      const rejected = { kind: "failed", error: { code, details: "etcdserver: rpc not supported for learner" } };
      assert.deepEqual(await learner.client.call(Put, put), rejected);
      assert.deepEqual(await learner.client.call(Range, RangeRequest.create({ key })), rejected);
      assert.deepEqual(await learner.client.exchange(Watch, watch), rejected);
      const json = await fetch(`${learner.clientUrl}/v3/kv/put`, { method: "POST", body: '{"key":"aw=="}' });
      assert.equal(((await json.json()) as { code: number }).code, code);
      if (minor === 6) continue;

      const proxied = await startGrpcProxy(t, [learner, voter]);
      await proxied.request(Put, put);
      assert.equal((await proxied.exchange(Watch, watch)).kind, "answered");
      const renewal = await proxied.exchange(LeaseKeepAlive, LeaseKeepAliveRequest.create({ id: lease.id }));
      assert.equal(renewal.kind === "answered" && renewal.response.ttl, 600n);
      const client = new Client({ endpoints: [learner.clientUrl, voter.clientUrl] });
      t.after(() => client.close());
      for await (const response of client.watch({ key, startRevision: 1 })) {
        if (response.events.length > 0) break;
      }
    }
  });
});

async function countStartedCalls(member: ClusterMember): Promise<number> {
  const { body } = (await member.get("/metrics"))!;
  const counts = body.matchAll(/^grpc_server_started_total.*grpc_method="(?:Put|Watch)".* (\d+)$/gm);
  return [...counts].reduce((sum, [, count]) => sum + Number(count), 0);
}

test("calls that require a leader wait for the election after the leader is killed", async (t) => {
  const slow = { ...appliance, args: ["--election-timeout", "50000"] };
  // So that the reverse proxy reaches only the follower.
  const hidden = ["--advertise-client-urls", `http://${await freeAddress()}`];
  const members = [{ ...appliance, args: hidden }, slow, { ...slow, args: [...slow.args, ...hidden] }];
  await Cluster.with({ members }, async (cluster) => {
    const [leader, follower, other] = cluster.members as [ClusterMember, ClusterMember, ClusterMember];
    await cluster.moveLeader(leader);
    const reverse = await ProxyProcess.start({ args: ["--proxy-endpoints", follower.clientUrl] });
    t.after(() => reverse.dispose());
    const clients = [follower.client, reverse.client, await startGrpcProxy(t, [follower])];
    const startedBefore = await countStartedCalls(follower);
    const { logEnd } = follower;

    // The election cannot end without this member.
    other.suspend();
    await leader.kill();
    await follower.logShows(/the leader is gone/, logEnd);
    const options = { metadata: { hasleader: "true" } };
    const calls = clients.flatMap((client) => [client.call(Put, put, options), client.exchange(Watch, watch, options)]);
    await eventually(
      "all calls have arrived",
      async () => (await countStartedCalls(follower)) >= startedBefore + calls.length,
    );
    other.resume();

    const outcomes = await Promise.all(calls);
    assert.deepEqual(
      outcomes.filter(({ kind }) => kind === "failed"),
      [],
    );
  });
});
