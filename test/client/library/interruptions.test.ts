// What users of other clients complain about: watches that fall silent after the connection broke (microsoft/etcd3
// issues 31, 72 and 78), and leases that are lost silently, or reported much later (issues 13, 57 and 110).
// @mixed-versions
import assert from "node:assert/strict";
import { EventEmitter, on } from "node:events";
import { type TestContext, test } from "node:test";
import { CuttingProxy } from "../../../src/client/core/testing/cutting-proxy.ts";
import { Client } from "../../../src/client/library/index.ts";
import { requireUpstream } from "../../support/upstream.ts";
import { connect, formatEvent, longTimeout, startFixture, startSilentServer, take } from "./interrupted-clients.ts";

for (const kind of ["upstream", "appliance"] as const) {
  const isMissing = (t: TestContext) => kind === "upstream" && requireUpstream(t, "etcd") === undefined;

  test(`a watch resumes after its server was killed, against the server "${kind}"`, async (t) => {
    if (isMissing(t)) return;
    const { member, direct } = await startFixture(t, kind);
    const watch = direct.watch({ prefix: "k/" });
    await watch.ready();
    for (const round of [1, 2]) {
      await direct.put("k/a", `${round}`);
      await direct.delete("k/a");
      await member.kill();
      member.restart();
      // A new client: with the old one it may be unknown whether the connection broke before or after the write.
      await connect(t, member.endpoint).put("k/b", `${round}`);
      const events = (await take(watch, 3)).map(formatEvent);
      assert.deepEqual(events, [`put k/a ${round}`, "delete k/a", `put k/b ${round}`]);
    }
  });

  test(`a watch reports a compaction that hid events from it, against the server "${kind}"`, async (t) => {
    if (isMissing(t)) return;
    const { member, direct } = await startFixture(t, kind);
    const proxy = await CuttingProxy.start(t, member.endpoint);
    const cut = connect(t, proxy.endpoint);
    const changes = cut.watch({ prefix: "k/" });
    const mirror = cut.watch({ prefix: "k/" }, { withCurrent: true });
    await changes.ready();
    await direct.put("k/a", "1");
    await take(changes, 1);
    assert.deepEqual((await take(mirror, 2)).map(formatEvent).sort(), ["put k/a 1", "synced"]);
    proxy.target = await startSilentServer(t);
    proxy.cut();
    await direct.put("k/b", "2");
    const { revision } = await direct.delete("k/a");
    await direct.maintenance.compact(revision);
    proxy.target = member.endpoint;
    proxy.cut();
    assert.deepEqual(await take(changes, 1), [{ type: "compacted", revision }]);
    assert.deepEqual((await take(mirror, 3)).map(formatEvent), ["compacted", "put k/b 2", "synced"]);
    await direct.put("k/c", "3");
    assert.deepEqual((await take(changes, 1)).map(formatEvent), ["put k/c 3"]);
    assert.deepEqual((await take(mirror, 1)).map(formatEvent), ["put k/c 3"]);
  });

  test(`waiters and observers outlast a compaction and a restart, against the server "${kind}"`, async (t) => {
    if (isMissing(t)) return;
    const { member, direct } = await startFixture(t, kind);
    const standby = connect(t, member.endpoint);
    const long = { ttlSeconds: 600 };
    const owned = [await direct.lock("q/lock", long), await direct.election("q/vote").campaign("a", long)];
    const queues = direct.watch({ prefix: "q/" });
    await queues.ready();
    const waits = Promise.all([standby.lock("q/lock", long), standby.election("q/vote").campaign("b", long)]);
    const leaders = standby.election("q/vote").observe();
    assert.equal((await leaders.next()).value.value, "a");
    const nextLeader = leaders.next();
    const places = await take(queues, 2);
    for (let write = 0; write < 10; write++) await standby.put("other", "");
    await direct.maintenance.compact((await direct.put("other", "")).revision);
    await member.kill();
    member.restart();
    await standby.watch("other").ready();
    assert.ok(owned.every(({ lost }) => !lost.aborted));
    await direct.close();
    assert.deepEqual(
      (await waits).map(({ revision }) => revision).sort(),
      places.map(({ revision }) => revision).sort(),
    );
    assert.equal((await nextLeader).value.value, "b");
    await standby.close();
  });

  test(`a registered key returns after an outage and a delete, against the server "${kind}"`, async (t) => {
    if (isMissing(t)) return;
    const { member, direct } = await startFixture(t, kind);
    const emitter = new EventEmitter();
    const changes = on(emitter, "change");
    const expect = async (change: string) => assert.deepEqual((await changes.next()).value, [change]);
    const reports = {
      onRegistered: () => emitter.emit("change", "registered"),
      onLost: () => emitter.emit("change", "lost"),
    };
    const service = connect(t, member.endpoint);
    await service.register("web", "old", { ttlSeconds: 6, ...reports });
    await expect("registered");
    await member.kill();
    await expect("lost");
    member.restart();
    await expect("registered");
    const successor = await direct.register("web", "new");
    assert.equal((await service.get("web"))?.value, "new");
    await successor.close();
    await expect("lost");
    await expect("registered");
    assert.equal((await direct.get("web"))?.value, "old");
    await service.close();
    assert.equal(await direct.get("web"), undefined);
    await assert.rejects(direct.register("", ""), { code: "INVALID_ARGUMENT" });
  });

  test(`a local copy follows a cluster that was replaced, against the server "${kind}"`, async (t) => {
    if (isMissing(t)) return;
    const [before, after] = [await startFixture(t, kind), await startFixture(t, kind)];
    const proxy = await CuttingProxy.start(t, before.member.endpoint);
    await after.direct.put("k", "restored");
    const copy = connect(t, proxy.endpoint).watch("k", { withCurrent: true });
    await copy.ready();
    await before.direct.put("k", "undone");
    assert.deepEqual((await take(copy, 2)).map(formatEvent), ["synced", "put k undone"]);
    proxy.target = after.member.endpoint;
    proxy.cut();
    assert.deepEqual((await take(copy, 3)).map(formatEvent), ["compacted", "put k restored", "synced"]);
  });
}

test("the leadership can be moved while a member is silent", async (t) => {
  const { direct, member } = await startFixture(t, "appliance");
  const endpoints = [await startSilentServer(t), member.endpoint];
  const client = new Client({ endpoints, ...longTimeout });
  t.after(() => client.close());
  const [leader] = await direct.members.list();
  await client.maintenance.moveLeader(leader!.id);
});
