// Clients that repeat Lock and Campaign with one lease, at three connected members. See
// docs/internals/testing/simulation.md.
import assert from "node:assert/strict";
import { test } from "node:test";
import { byTier, testSeeds } from "../../src/platform/base/testing/test-run.ts";
import { oldestCandidate } from "../../src/server/api/candidate-queue.ts";
import { candidateKey } from "../../src/server/api/candidates.ts";
import { campaign } from "../../src/server/api/election.ts";
import { lock } from "../../src/server/api/lock.ts";
import { openCall } from "../../src/server/api/testing/open-call.ts";
import { decodePayload, type Member } from "../../src/server/core/index.ts";
import { etcdserverpb, v3electionpb, v3lockpb } from "../../src/wire/protobuf/index.ts";
import { Members } from "./proxies/members.ts";
import { World } from "./proxies/world.ts";
import { chance, pick } from "./world/dice.ts";
import { healthyLink } from "./world/network.ts";

interface Contest {
  readonly world: World;
  readonly members: readonly Member[];
  readonly name: Buffer;
  readonly holders: Set<bigint>;
  enter(member: Member, lease: bigint, call: ReturnType<typeof openCall>): Promise<unknown>;
}

/** Calls until one call succeeds or the client gives up, and ends the session afterwards. */
async function runSession(contest: Contest): Promise<void> {
  const { world, members, holders } = contest;
  const home = pick(world.random, members);
  const { id: lease } = await home.leases.grant(etcdserverpb.LeaseGrantRequest.create({ ttl: 3_600n }));
  const targets = chance(world.random, 300) ? [home] : members;
  const used = new Set<Member>();
  const outcomes: Promise<string>[] = [];
  let isHolder = false;
  for (let left = 1 + world.random.below(5); left > 0 && !isHolder; left--) {
    const [member, call] = [pick(world.random, targets), openCall()];
    used.add(member);
    const outcome = contest.enter(member, lease, call).then(
      () => (call.isCancelled ? "succeeded after its cancellation" : "succeeded"),
      ({ message }: Error) => message,
    );
    outcomes.push(outcome);
    isHolder = (await Promise.race([outcome, world.pause(1, 600)])) === "succeeded";
    // The member may learn of the cancellation long after the next call has begun.
    void world.pause(0, pick(world.random, [1, 20, 600])).then(call.giveUp);
  }
  if (isHolder) {
    holders.add(lease);
    world.count("held");
    world.check(holders.size === 1, "one holder per lock and election", `leases ${[...holders].join(" and ")}`);
    await world.pause(10, 800);
    holders.delete(lease);
  } else await checkFailedCalls(contest, { lease, used, outcomes: await Promise.all(outcomes) });
  await home.leases.revoke(lease);
}

async function checkFailedCalls(
  { world, members, name }: Contest,
  { lease, used, outcomes }: { lease: bigint; used: ReadonlySet<Member>; outcomes: readonly string[] },
): Promise<void> {
  const detail = `lease ${lease} at ${used.size} members: ${outcomes.join(", ")}`;
  const areCancelled = outcomes.every((outcome) => /^(succeeded|context canceled)/.test(outcome));
  world.check(areCancelled || used.size > 1, "calls at one member do not make each other fail", detail);
  // The client has missed a response, which no member can know.
  if (outcomes.includes("succeeded")) return;
  world.count(`failed at ${used.size === 1 ? "one member" : "several members"}`);
  const { payloads } = await members[0]!.kv.range({ ...oldestCandidate(name), limit: 0n });
  const place = payloads.findIndex((payload) => decodePayload(payload).key.equals(candidateKey(name, lease)));
  world.check(place < 0 || (place === 0 && used.size > 1), "no key stays after all its calls have failed", detail);
}

const methods: Record<string, (name: Buffer) => Contest["enter"]> = {
  Lock: (name) => (member, lease, call) => lock(member, v3lockpb.LockRequest.create({ name, lease }), call),
  Campaign: (name) => (member, lease, call) =>
    campaign(member, v3electionpb.CampaignRequest.create({ name, lease, value: name }), call),
};

for (const seed of testSeeds(byTier({ gate: 3, full: 8, explore: 40 }))) {
  test(`a lock has one holder, and no key outlives its failed calls, seed ${seed}`, async () => {
    const world = new World(seed, { plan: { loads: [] } });
    await world.run(async () => {
      const cluster = new Members(world);
      await cluster.startAll();
      const members = cluster.machines.map(({ running }) => running!.member);
      const endMs = world.loop.nowMs + 60_000;
      const repeat = async (step: () => Promise<void>): Promise<void> => {
        while (world.loop.nowMs < endMs) await step();
      };
      const changeLink = (): Promise<void> => {
        const delayMs = pick(world.random, [1, 10, 200]);
        const [from, to] = [pick(world.random, members), pick(world.random, members)];
        cluster.network.setLink(from.id, to.id, { ...healthyLink, delayMs: [delayMs / 2, delayMs] });
        return world.pause(100, 1_000);
      };
      const clients = Object.entries(methods).flatMap(([method, bind]) => {
        const name = Buffer.from(`/${method}`);
        const contest: Contest = { world, members, name, holders: new Set(), enter: bind(name) };
        return Array.from({ length: 3 }, () => repeat(() => runSession(contest)));
      });
      await Promise.all([repeat(changeLink), ...clients]);
    });
    assert.ifError(world.error);
    for (const state of ["held", "failed at one member", "failed at several members"])
      assert.ok(world.counts.has(state), state);
  });
}
