// JSON needs real processes. The simulation and member-pool.test.ts cover gRPC.
import assert from "node:assert/strict";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { Cluster } from "../support/cluster/cluster.ts";
import { type RunningProxy, startProxy } from "../support/cluster/proxy.ts";
import { grant } from "../support/cluster/requests.ts";

const ttlSeconds = 5;
const delayMsMax = 2_000;

interface Caller {
  /** @returns the ID of the member that served it */
  read(): Promise<bigint>;
  /** @returns the TTL */
  renew(id: bigint): Promise<number>;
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
  };
}

test("a silent follower delays reads and renewals by under 2 s, and costs no lease of 5 s", async (t) => {
  const cluster = await Cluster.start({ members: Array(3).fill({ kind: "appliance" }) });
  t.after(() => cluster.dispose());
  const memberUrls = cluster.members.map(({ clientUrl }) => clientUrl);
  // Separately, so that neither reveals the fault for the other.
  for (const calls of ["reads", "renewals"]) {
    await t.test(`${calls} by JSON`, { timeout: 60_000 }, async (t) => {
      await cluster.ready();
      const caller = callByJson(await startProxy(t, { kind: "reverse proxy", memberUrls }));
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
});
