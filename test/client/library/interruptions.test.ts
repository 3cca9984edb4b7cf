// What users of other clients complain about: watches that fall silent after the connection broke (microsoft/etcd3
// issues 31, 72 and 78), and leases that are lost silently, or reported much later (issues 13, 57 and 110).
// @mixed-versions
import assert from "node:assert/strict";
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
}

test("the leadership can be moved while a member is silent", async (t) => {
  const { direct, member } = await startFixture(t, "appliance");
  const endpoints = [await startSilentServer(t), member.endpoint];
  const client = new Client({ endpoints, ...longTimeout });
  t.after(() => client.close());
  const [leader] = await direct.members.list();
  await client.maintenance.moveLeader(leader!.id);
});
