// Fixed scenarios for three simulated members: who leads after stalls, and how long a follower's requests take.
import assert from "node:assert/strict";
import { test } from "node:test";
import { etcdserverpb } from "../../src/wire/protobuf/index.ts";
import { Members } from "./proxies/members.ts";
import { World } from "./proxies/world.ts";
import type { Machine } from "./world/machine.ts";
import { healthyLink } from "./world/network.ts";

interface Scene {
  readonly world: World;
  readonly members: Members;
  leader(): Machine;
  followers(): Machine[];
}

function scenario(name: string, story: (scene: Scene) => Promise<void>): void {
  for (const seed of [1, 2, 3]) {
    test(`${name}, seed ${seed}`, async () => {
      const world = new World(seed, { plan: { loads: [] } });
      await world.run(async () => {
        const members = new Members(world);
        await members.startAll();
        await world.loop.sleep(3_000);
        const leader = () => members.machines.find(({ running }) => running!.member.raft.isLeader)!;
        await story({ world, members, leader, followers: () => members.machines.filter((one) => one !== leader()) });
      });
      assert.ifError(world.error);
    });
  }
}

/** Over half of the election timeout, whatever the phase of the ticks. */
const stallMs = 700;

scenario("members that stall together keep their leader", async ({ world, members }) => {
  const { terms } = members;
  for (let n = 0; n < 20; n++) {
    for (const machine of members.machines) machine.hold(stallMs - world.random.below(200));
    await world.pause(stallMs + 50, n % 4 === 0 ? 30_000 : 2_000);
  }
  assert.equal(members.terms, terms);
});

scenario("a stalled leader hands over at once, to the follower that did not stall", async (scene) => {
  const [slow, fast] = scene.followers();
  for (const machine of [scene.leader(), slow!]) machine.hold(stallMs);
  await scene.world.loop.sleep(stallMs + 90);
  assert.equal(scene.leader()?.name, fast!.name);
});

scenario("a leader that stalls again and again hands over", async ({ world, leader }) => {
  const first = leader();
  for (let n = 0; n < 3; n++) {
    first.hold(stallMs);
    await world.loop.sleep(stallMs + 0.15);
  }
  await world.loop.sleep(90);
  assert.notEqual(leader().name, first.name);
});

scenario("transfers are 30 s apart, whichever member is paused", async ({ world, leader }) => {
  const changes: boolean[] = [];
  for (let n = 0; n < 4; n++) {
    const before = leader();
    before.hold(stallMs);
    await world.loop.sleep(12_000);
    changes.push(leader() !== before);
  }
  assert.deepEqual(changes, [true, false, false, true]);
});

scenario(
  "a follower's read and renewal take one round trip, and a renewal overtakes a blocked stream",
  async (scene) => {
    const { world, members } = scene;
    const { kv, leases, id } = scene.followers()[0]!.running!.member;
    await leases.grant(etcdserverpb.LeaseGrantRequest.create({ id: 7n, ttl: 60n }));
    members.network.setConditions({ ...healthyLink, delayMs: [25, 25] });
    const time = async (work: () => unknown): Promise<number> => {
      const startMs = world.loop.nowMs;
      await work();
      return world.loop.nowMs - startMs;
    };
    const renew = async () => assert.equal(await leases.renew(7n), 60n);
    assert.ok((await time(() => kv.checkRead({ serializable: false }))) < 60);
    assert.ok((await time(renew)) < 60);
    // Messages keep their order, so later ones wait behind a slow one, as they would behind a large proposal.
    members.network.setLink(id, scene.leader().id!, { ...healthyLink, delayMs: [5_000, 5_000] });
    await world.loop.sleep(200);
    members.network.setConditions(healthyLink);
    assert.ok((await time(renew)) < 500);
    assert.ok((await time(renew)) < 20);
  },
);
