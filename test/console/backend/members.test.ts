// A cluster of three, of which one does not answer: as a member's console shows it, and `etcdctl console` with one
// endpoint.
import assert from "node:assert/strict";
import { test } from "node:test";
import type { ConsoleMembers } from "../../../src/console/index.ts";
import { Cluster } from "../../support/cluster/cluster.ts";
import { ConsoleAddress, startConsole } from "./console-program.ts";

test("every member is shown, and changes go to the one that they are for", async (t) => {
  const members = Array.from({ length: 3 }, () => ({ kind: "appliance" }) as const);
  await Cluster.with({ members, args: ["--console"] }, async (cluster) => {
    const leader = await cluster.leader();
    const [follower, lost] = (await cluster.followers()) as [typeof leader, typeof leader];
    await lost.kill();
    const { page, interrupt } = await startConsole(["--endpoints", follower.endpoint]);
    t.after(interrupt);
    for (const seen of [page, new ConsoleAddress(`http://${follower.endpoint}/console/`)]) {
      const { leaderId, members } = await seen.json<ConsoleMembers>("api/members");
      assert.equal(leaderId, String(leader.id));
      assert.equal(members.length, 3);
      for (const { id, name, status, failure, counters } of members) {
        assert.equal((counters?.walFsync.at(-1)?.[1] ?? 0) > 0, name !== lost.name);
        if (name === lost.name) assert.match(String(failure), /connection refused/);
        else assert.deepEqual([status?.isLeader, failure], [id === leaderId, undefined]);
      }
    }
    const move = { body: { targetID: String(follower.id) } };
    const path = "maintenance/transfer-leadership";
    assert.match((await page.request(`api/member/${follower.id}/${path}`, move)).body, /not leader/);
    await page.json(`api/member/${leader.id}/${path}`, move);
    assert.equal(await cluster.leader(), follower);
  });
});
