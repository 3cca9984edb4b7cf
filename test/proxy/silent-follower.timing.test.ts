import assert from "node:assert/strict";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { etcdserverpb, services } from "../../src/wire/protobuf/index.ts";
import { Cluster } from "../support/cluster/cluster.ts";
import { proxyKinds, type RunningProxy, startProxy } from "../support/cluster/proxy.ts";
import { grant } from "../support/cluster/requests.ts";
import { EtcdClient } from "../support/etcd-client.ts";

const { Range } = services["etcdserverpb.KV"];
const { LeaseKeepAlive } = services["etcdserverpb.Lease"];
const ttlSeconds = 5;
const delayMsMax = 2_000;

interface Caller extends Disposable {
  /** @returns the ID of the member that served it */
  read(): Promise<bigint>;
  /** @returns the TTL */
  renew(id: bigint): Promise<number>;
}

function callByGrpc({ endpoint }: RunningProxy): Caller {
  const client = new EtcdClient(endpoint);
  const renewals = client.stream(LeaseKeepAlive).on("error", () => {});
  const responses = renewals[Symbol.asyncIterator]();
  const range = etcdserverpb.RangeRequest.create({ key: Buffer.from("key") });
  return {
    read: async () => (await client.request(Range, range)).header!.memberId,
    async renew(id) {
      renewals.write(etcdserverpb.LeaseKeepAliveRequest.create({ id }));
      return Number((await responses.next()).value.ttl);
    },
    [Symbol.dispose]() {
      renewals.cancel();
      client.close();
    },
  };
}

function callByJson({ url }: RunningProxy): Caller {
  const post = async (path: string, message: object) => {
    const response = await fetch(`${url}/v3/${path}`, { method: "POST", body: JSON.stringify(message) });
    const text = await response.text();
    assert.ok(response.ok, text);
    return JSON.parse(text);
  };
  return {
    read: async () => BigInt((await post("kv/range", { key: btoa("key") })).header.member_id),
    renew: async (id) => Number((await post("lease/keepalive", { ID: `${id}` })).result.TTL),
    [Symbol.dispose]() {},
  };
}

const routes = [
  ...proxyKinds.map((kind) => ({ kind, protocol: "gRPC", connect: callByGrpc })),
  { kind: "reverse proxy", protocol: "JSON", connect: callByJson } as const,
];

test("a silent follower delays reads and renewals by under 2 s, and costs no lease of 5 s", async (t) => {
  const cluster = await Cluster.start({ members: Array(3).fill({ kind: "appliance" }) });
  t.after(() => cluster.dispose());
  const memberUrls = cluster.members.map(({ clientUrl }) => clientUrl);
  for (const { kind, protocol, connect } of routes) {
    // Separately, so that neither reveals the fault for the other.
    for (const calls of ["reads", "renewals"]) {
      await t.test(`${calls} by ${protocol} through the ${kind}`, { timeout: 60_000 }, async (t) => {
        await cluster.ready();
        using caller = connect(await startProxy(t, { kind, memberUrls }));
        const usedId = await caller.read();
        const used = cluster.members.find(({ id }) => id === usedId)!;
        await cluster.moveLeader(cluster.members.find((member) => member !== used)!);
        const lease = await grant(used, ttlSeconds);
        await caller.renew(lease);
        assert.equal(await caller.read(), usedId);
        used.suspend();
        t.after(() => used.resume());
        const delaysMs = [];
        for (let n = 0; n < 4; n++) {
          if (n > 0) await sleep((1_000 * ttlSeconds) / 3);
          const startMs = performance.now();
          if (calls === "reads") await caller.read();
          else assert.equal(await caller.renew(lease), ttlSeconds);
          delaysMs.push(Math.round(performance.now() - startMs));
        }
        t.diagnostic(`delays: ${delaysMs.join(", ")} ms`);
        assert.ok(Math.max(...delaysMs) < delayMsMax);
      });
    }
  }
});
