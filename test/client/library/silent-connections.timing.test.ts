// The client's keepalive and lease timers against a server's lease expiry, in real time.
import assert from "node:assert/strict";
import { once } from "node:events";
import { test } from "node:test";
import { CuttingProxy } from "../../../src/client/core/testing/cutting-proxy.ts";
import { requireUpstream } from "../../support/upstream.ts";
import { connect, cutOff, formatEvent, startFixture, take } from "./interrupted-clients.ts";

for (const kind of ["upstream", "appliance"] as const) {
  test(`connections that fall silent, against the server "${kind}"`, { concurrency: true }, async (t) => {
    if (kind === "upstream" && requireUpstream(t, "etcd") === undefined) return;
    const { member, direct } = await startFixture(t, kind);
    await Promise.all([
      t.test("a watch notices it and resumes", async (t) => {
        const proxy = await CuttingProxy.start(t, member.endpoint);
        const watch = connect(t, proxy.endpoint).watch("silent");
        await watch.ready();
        proxy.stall();
        await direct.put("silent", "1");
        assert.deepEqual((await take(watch, 1)).map(formatEvent), ["put silent 1"]);
      }),
      t.test("a lease is kept alive over a new connection, and watches move to it", async (t) => {
        const proxy = await CuttingProxy.start(t, member.endpoint);
        const client = connect(t, proxy.endpoint);
        const lease = await client.lease({ ttlSeconds: 12 });
        await client.put("kept", "1", { lease });
        const watch = client.watch("other");
        await watch.ready();
        proxy.stall();
        await direct.put("other", "1");
        assert.deepEqual((await take(watch, 1)).map(formatEvent), ["put other 1"]);
        assert.equal((await client.get("kept"))?.lease, lease.id);
        assert.equal(lease.lost.aborted, false);
        await client.close();
      }),
      t.test("a lease is known to be lost before its keys are gone", async (t) => {
        const proxy = await CuttingProxy.start(t, member.endpoint);
        const client = connect(t, proxy.endpoint);
        const lease = await client.lease({ ttlSeconds: 3 });
        await client.put("lost", "1", { lease });
        const order: string[] = [];
        lease.lost.addEventListener("abort", () => order.push("told"));
        const watch = direct.watch("lost", { only: "delete" });
        await watch.ready();
        await cutOff(t, proxy);
        await take(watch, 1);
        order.push("gone");
        assert.deepEqual(order, ["told", "gone"]);
        assert.equal(lease.lost.reason.code, "LEASE_LOST");
      }),
      t.test("a lock's signal aborts before another one has the lock", async (t) => {
        const proxy = await CuttingProxy.start(t, member.endpoint);
        const order: string[] = [];
        const first = connect(t, proxy.endpoint).lock(
          "one",
          async (signal) => {
            const second = direct.lock("one", () => order.push("second has it"));
            await cutOff(t, proxy);
            await once(signal, "abort");
            order.push("first is told");
            await second;
          },
          { ttlSeconds: 3 },
        );
        await assert.rejects(first, { name: "EtcdError", code: "OWNERSHIP_LOST" });
        assert.deepEqual(order, ["first is told", "second has it"]);
      }),
    ]);
  });
}
