import assert from "node:assert/strict";
import { test } from "node:test";
import { etcdserverpb, services } from "../../../src/wire/protobuf/index.ts";
import { eventually } from "../../support/cluster/eventually.ts";
import type { ClusterMember } from "../../support/cluster/member.ts";
import {
  type Deps,
  delayMs,
  slowElections,
  slowLoad,
  withNetwork,
} from "../../support/cluster/network/with-network.ts";
import { agreedLeader, statusOf } from "../../support/cluster/observe.ts";
import type { CallOptions, CallOutcome } from "../../support/etcd-client.ts";

const { PutRequest, RangeRequest } = etcdserverpb;
const { Put, Range } = services["etcdserverpb.KV"];

const unavailable = 14;
/** The load's clients write below "load/": this key is never written, as the writes to it are rejected. */
const rejectedKey = Buffer.from("refused");
const lostShare = 0.1;
/**
 * A request that a member could not even propose or forward to its peers fails with the code of its context: 2 in 3.4,
 * 4 in later versions.
 */
const rejection = /^([24] context deadline exceeded$|14 etcdserver: request timed out)/;
/** The member's number in the network. */
function numberOf({ cluster }: Deps, member: ClusterMember): number {
  return cluster.members.indexOf(member) + 1;
}

function formatOutcome(outcome: CallOutcome<unknown>): string {
  return outcome.kind === "answered" ? "answered" : `${outcome.error.code} ${outcome.error.details}`;
}

/** A member without a quorum rejects requests that need one, and serves its own data. */
async function assertNoQuorum(member: ClusterMember): Promise<void> {
  await eventually(`${member.name} has no leader`, async () => {
    return (await statusOf(member)).leader === 0n;
  });
  const put = (options: CallOptions) => member.client.call(Put, PutRequest.create({ key: rejectedKey }), options);
  const range = (options: CallOptions & { readonly serializable?: boolean }) => {
    const { serializable = false } = options;
    return member.client.call(Range, RangeRequest.create({ key: rejectedKey, serializable }), options);
  };
  const metadata = { hasleader: "true" };
  // Upstream requests one read index at a time. A read that arrives during the load's fails after two timeouts of 9 s.
  const longTimeout: CallOptions = { withinMs: 25_000 };
  const [written, read, writtenToLeader, readOfLeader, local] = await Promise.all([
    put(longTimeout),
    range(longTimeout),
    put({ ...longTimeout, metadata }),
    range({ ...longTimeout, metadata }),
    range({ ...longTimeout, serializable: true }),
  ]);
  assert.match(formatOutcome(written), rejection);
  assert.match(formatOutcome(read), rejection);
  assert.equal(formatOutcome(writtenToLeader), `${unavailable} etcdserver: no leader`);
  assert.equal(formatOutcome(readOfLeader), `${unavailable} etcdserver: no leader`);
  assert.equal(local.kind, "answered");
}

async function isolate(deps: Deps, member: ClusterMember): Promise<void> {
  const { network, cluster, load } = deps;
  await network.isolate(numberOf(deps, member));
  const others = cluster.members.filter((other) => other !== member);
  await eventually("the others have a leader", () => agreedLeader(others));
  await load.goesOn();
  await assertNoQuorum(member);
  await load.goesOn();
  await network.heal();
  await cluster.leader();
  await load.goesOn();
}

async function isolateLeader(deps: Deps): Promise<void> {
  await isolate(deps, await deps.cluster.leader());
}

async function isolateFollower(deps: Deps): Promise<void> {
  await isolate(deps, (await deps.cluster.followers())[0]!);
}

/** The leader's outgoing packets are dropped; its incoming packets arrive. */
async function muteLeader(deps: Deps): Promise<void> {
  const { network, cluster, load } = deps;
  const leader = await cluster.leader();
  const others = cluster.members.filter((member) => member !== leader);
  for (const other of others) {
    await network.oneWay(numberOf(deps, leader), numberOf(deps, other), { loss: 1 });
  }
  await eventually("the others have a leader", () => agreedLeader(others));
  await load.goesOn();
  await network.heal();
  await cluster.leader();
  await load.goesOn();
}

/** Drops packets from a follower to the leader, then those in the other direction. */
async function dropOneDirection(deps: Deps): Promise<void> {
  const { network, cluster, load } = deps;
  for (const direction of ["to the leader", "from the leader"] as const) {
    const leader = await cluster.leader();
    const [follower] = await cluster.followers();
    const [from, to] = direction === "to the leader" ? [follower!, leader] : [leader, follower!];
    await network.oneWay(numberOf(deps, from), numberOf(deps, to), { loss: 1 });
    await load.goesOn(300);
    await network.heal();
    await cluster.leader();
    await load.goesOn();
  }
}

async function lossEverywhere({ network, cluster, load }: Deps): Promise<void> {
  await network.everywhere({ loss: lostShare });
  await load.goesOn(500, 60_000);
  await network.heal();
  await cluster.leader();
  await load.goesOn();
}

async function everyScenario(deps: Deps): Promise<void> {
  for (const scenario of [isolateLeader, isolateFollower, muteLeader, dropOneDirection, lossEverywhere]) {
    const startMs = performance.now();
    try {
      await scenario(deps);
    } catch (error) {
      throw new Error(`${scenario.name}: ${error instanceof Error ? error.message : error}`, { cause: error });
    }
    deps.t.diagnostic(`${scenario.name}: ${Math.round(performance.now() - startMs)} ms`);
  }
}

test("three members of the appliance survive partitions, one-way loss and 10 % packet loss", async (t) => {
  await withNetwork(t, { kinds: ["appliance", "appliance", "appliance"], args: [] }, everyScenario);
});

test("one upstream member and two of the appliance survive partitions, one-way loss and 10 % packet loss", async (t) => {
  await withNetwork(t, { kinds: ["upstream", "appliance", "appliance"], args: [] }, everyScenario);
});

test("members 200 ms apart agree and elect another leader", async (t) => {
  const kinds = ["upstream", "appliance", "appliance"] as const;
  const options = { kinds, args: slowElections, load: slowLoad };
  await withNetwork(t, options, async ({ network, cluster, load }) => {
    await network.everywhere({ delayMs });
    await load.goesOn(60);
    const leader = await cluster.leader();
    await leader.kill();
    await load.goesOn(60);
    leader.start();
    await cluster.ready();
    await load.goesOn(60);
  });
});
