// One fault of the follower that serves a proxy, with an exact bound for the delay of each kind of request.
import assert from "node:assert/strict";
import { test } from "node:test";
import { services } from "../../../src/wire/protobuf/index.ts";
import type { Machine } from "../world/machine.ts";
import { healthyLink } from "../world/network.ts";
import { urlOf } from "./members.ts";
import { OrderedReader } from "./ordered-reader.ts";
import { Route } from "./route.ts";
import { type Site, simulate } from "./scenario.ts";

const { Put, Range } = services["etcdserverpb.KV"];
const { LeaseGrant, LeaseKeepAlive } = services["etcdserverpb.Lease"];
const key = Buffer.from("common");

/** Finds the member that serves a new connection, and makes it a follower. */
async function connectToFollower({ world, members, admin }: Site, route: Route) {
  const connection = await route.connect();
  const { header } = await connection.unary(Range, Range.request.create({ key }));
  const used = members.machines.find(({ id }) => id === header!.memberId)!;
  const others = members.machines.filter((one) => one !== used);
  if (used.running!.member.raft.leader === used.id)
    await admin.library.maintenance.moveLeader(others[0]!.id!.toString(16));
  await world.loop.sleep(3_000);
  return { connection, used, others, elsewhere: new Route(world, "direct", others.map(urlOf)) };
}

function setLinks({ members }: Site, machine: Machine, isCut: boolean): void {
  for (const other of members.machines.filter((one) => one !== machine)) {
    members.network.setLink(machine.id!, other.id!, { ...healthyLink, isCut });
    members.network.setLink(other.id!, machine.id!, { ...healthyLink, isCut });
  }
}

/** A write may fail, but must not wait longer than this for a member that keeps its connections open. */
const writeMs = 3_050;

/** The bounds are in milliseconds from the fault. */
const faults: Record<string, { cause(site: Site, machine: Machine): unknown; readMs: number; streamMs: number }> = {
  crashes: { cause: (_, machine) => machine.crash("process"), readMs: 50, streamMs: 100 },
  stops: { cause: ({ members }, machine) => members.stop(machine), readMs: 50, streamMs: 100 },
  "is paused": { cause: (_, machine) => machine.hold(60_000), readMs: 1_550, streamMs: 1_750 },
  "falls silent": {
    cause: ({ world }, machine) => world.streams.conditions.set(urlOf(machine), { isSilent: true }),
    readMs: 1_550,
    streamMs: 1_750,
  },
  "is cut off from its peers": {
    cause: (site, machine) => setLinks(site, machine, true),
    readMs: 1_550,
    streamMs: 3_100,
  },
};

for (const kind of ["reverse", "grpc"] as const) {
  for (const [fault, { cause, readMs, streamMs }] of Object.entries(faults)) {
    test(`${kind} proxy: the member ${fault}; reads wait at most ${readMs} ms, and watches ${streamMs} ms`, () =>
      simulate([], async (site) => {
        const { world, admin, addProxy, watch } = site;
        const route = await addProxy(kind);
        const { id } = await admin.client.unary(LeaseGrant, LeaseGrant.request.create({ ttl: 600n }));
        const { connection, used, elsewhere } = await connectToFollower(site, route);
        const { model } = await watch(route, ["common"]);
        await world.loop.sleep(1_000);
        world.record("member failure");
        const startMs = world.loop.nowMs;
        const time = (work: Promise<unknown>) => work.then(() => Math.round(world.loop.nowMs - startMs));
        cause(site, used);
        const written = elsewhere.library.put(key, "");
        const [read, renewal, write, event] = await Promise.all([
          time(connection.unary(Range, Range.request.create({ key }))),
          time(connection.unary(LeaseKeepAlive, LeaseKeepAlive.request.create({ id }))),
          time(connection.unary(Put, Put.request.create({ key: Buffer.from("other") })).catch(() => {})),
          time(written.then(({ revision }) => world.until(() => model.watchers.get(0n)!.nextRevision > revision))),
        ]);
        const times = JSON.stringify({ read, renewal, write, event });
        assert.ok(
          Math.max(read, renewal) <= readMs && event <= streamMs && write <= (readMs < 100 ? readMs : writeMs),
          times,
        );
      }));
  }

  test(`${kind} proxy: a watch that requires a leader survives the election after the crash of its member`, () =>
    simulate([], async (site) => {
      const { world, members, addProxy, watch, write } = site;
      const route = await addProxy(kind);
      const { used } = await connectToFollower(site, route);
      await watch(route, ["common"], { requiresLeader: true });
      await write(5);
      world.record("member failure");
      members.network.setConditions({ ...healthyLink, isCut: true });
      await world.until(() => members.machines.every(({ running }) => running!.member.raft.leader === 0n));
      used.crash("process");
      await world.loop.sleep(200);
      members.network.setConditions(healthyLink);
      await write(3);
    }));

  for (const hasRevision of [true, false]) {
    const outcome = hasRevision ? "has the client's revision serves" : "lacks the client's revision does not serve";
    test(`${kind} proxy: without a quorum, a member that ${outcome} its serializable reads`, () =>
      simulate([], async (site) => {
        const { world, addProxy } = site;
        const { connection, used, others } = await connectToFollower(site, await addProxy(kind));
        const survivor = others.find(({ id, running }) => running!.member.raft.leader !== id)!;
        const reader = new OrderedReader(world, connection, kind);
        world.record("outage");
        setLinks(site, survivor, !hasRevision);
        await connection.unary(Put, Put.request.create({ key }));
        await reader.read({ serializable: true });
        await world.loop.sleep(500);
        for (const machine of [used, ...others]) if (machine !== survivor) machine.crash("process");
        // The gRPC proxy's cache expires meanwhile.
        await world.loop.sleep(6_000);
        const read = reader.read({ serializable: true });
        if (hasRevision) assert.equal((await read).memberId, survivor.id);
        else await assert.rejects(read, { code: 14 });
      }));
  }
}
