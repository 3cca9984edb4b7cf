// Fixed scenarios in the simulated world, for what random runs are too short or too small for.

import assert from "node:assert/strict";
import { test } from "node:test";
import { etcdErrors } from "../../../src/platform/base/index.ts";
import { proxyLimits } from "../../../src/proxy/grpc/limits.ts";
import { etcdserverpb, services } from "../../../src/wire/protobuf/index.ts";
import { healthyLink } from "../world/network.ts";
import { memberUrls } from "./members.ts";
import { password, Route } from "./route.ts";
import { simulate } from "./scenario.ts";

test("after a rolling restart, watches stay where they are, and new connections spread out as before", () =>
  simulate([], async ({ world, members, addProxy, watch, write }) => {
    const routes = [];
    for (let n = 0; n < 9; n++) routes.push(await addProxy("reverse", `proxy${n}`));
    const first = await Promise.all(routes.map((route) => watch(route, ["common", "quiet"])));
    await write(1);
    const before = members.countWatchers();
    assert.ok(before.every((count) => count > 0));
    for (const machine of members.machines) {
      world.record("member failure");
      await members.stop(machine);
      await members.startAll();
      await write(8);
    }
    const moved = members.countWatchers();
    assert.equal(moved[2], 0);
    await write(65);
    assert.deepEqual(members.countWatchers(), moved);
    await Promise.all(routes.map((route) => watch(route, ["common", "quiet"])));
    await write(1);
    for (const stream of first) stream.close({ cancels: true });
    await world.loop.sleep(500);
    assert.deepEqual(members.countWatchers(), before);
  }));

test("a watch whose token has expired stays where it is", () =>
  simulate(["users", "expiring tokens"], async ({ world, members, addProxy, watch, write }) => {
    const route = await addProxy("reverse");
    const first = await watch(route, ["common"]);
    await write(1);
    const preferred = members.countWatchers().indexOf(1);
    world.record("member failure");
    await members.stop(members.machines[preferred]!);
    await members.startAll();
    await write(100);
    assert.deepEqual([first.model.watchers.size, members.countWatchers()[preferred]], [1, 0]);
  }));

test("a quiet watch survives a compaction and a failover, and gets progress from an idle cluster", () =>
  simulate([], async ({ world, members, admin, addProxy, watch, write }) => {
    const stream = await watch(await addProxy("reverse"), ["quiet", "common"]);
    await write(3);
    await admin.library.maintenance.compact(members.revision);
    await world.loop.sleep(1_000);
    world.record("member failure");
    await members.stop(members.machines[members.countWatchers().indexOf(2)]!);
    await world.loop.sleep(3_000);
    stream.requestProgress();
    await world.loop.sleep(6_000);
    stream.checkDelays();
    await write(1);
    assert.equal(stream.model.watchers.size, 2);
  }));

test("a resumed watch survives a compaction at exactly its next revision", () =>
  simulate([], async ({ world, members, admin, addProxy, watch, write }) => {
    const stream = await watch(await addProxy("reverse"), ["common"]);
    await write(1);
    const used = members.countWatchers().indexOf(1);
    const { library } = new Route(world, "direct", memberUrls.toSpliced(used, 1));
    world.record("member failure");
    world.streams.conditions.set(memberUrls[used]!, { isSilent: true });
    await library.maintenance.compact((await library.put("common", "")).revision);
    await world.loop.sleep(8_000);
    world.streams.conditions.clear();
    await admin.retry(() => admin.library.get("common"));
    await write(2);
    assert.equal(stream.model.watchers.get(0n)?.nextRevision, members.revision + 1);
  }));

test("a write that a short partition loses on its way to the leader is served in time", () =>
  simulate([], async ({ world, members: { network } }) => {
    const routes = memberUrls.map((url) => new Route(world, "direct", [url]));
    network.setConditions({ ...healthyLink, isCut: true });
    world.loop.after(300, () => network.setConditions(healthyLink));
    const writes = routes.map((route) => route.retry(() => route.library.put("k", "")));
    await world.requireService("a write", Promise.all(writes));
  }));

test("the reverse proxy has a watch at the member for each one of a client", () =>
  simulate([], async ({ addProxy, watch, write, countWatchers }) => {
    const route = await addProxy("reverse");
    for (const keys of [["common"], ["common"], ["common", "common"]]) await watch(route, keys);
    await write(35);
    assert.equal(countWatchers(), 4);
  }));

for (const extra of [0, 1]) {
  const count = proxyLimits.sharedWatchesMax + extra;
  test(`gRPC proxy: streams with the same ${count} watches share ${extra === 0 ? "them, without any write" : "nothing"}`, () =>
    simulate([], async ({ world, members, addProxy, watch, write, countWatchers }) => {
      const route = await addProxy("grpc");
      const keys = ["common", ...Array.from({ length: count - 1 }, (_, n) => `quiet${n}`)];
      const startRevision = BigInt(members.revision + 1);
      await Promise.all([keys, keys, keys.toReversed()].map((own) => watch(route, own, { startRevision })));
      await world.loop.sleep(proxyLimits.unsharedMs + 1_000);
      assert.equal(countWatchers(), extra === 0 ? count : 3 * count);
      await write(7);
    }));
}

test("gRPC proxy: a stream shares nothing while it has a watch of its own, and keeps its quiet watches", () =>
  simulate([], async ({ members, admin, addProxy, watch, write, countWatchers }) => {
    const route = await addProxy("grpc");
    const [first] = [await watch(route, ["common", "quiet"]), await watch(route, ["common", "quiet"])];
    await write(7);
    assert.equal(countWatchers(), 2);
    await admin.library.maintenance.compact(members.revision);
    first.create({ key: Buffer.from("own") });
    await write(7);
    assert.deepEqual([countWatchers(), first.model.watchers.size], [5, 3]);
    first.cancel(2n);
    await write(1);
    assert.equal(countWatchers(), 2);
    first.cancel(1n);
    await write(7);
    assert.deepEqual([countWatchers(), first.model.watchers.size], [2, 1]);
  }));

test("gRPC proxy: a stream that requires a leader survives an election in which it cancels its only shared watch", () =>
  simulate([], async ({ world, members, addProxy, watch, write, countWatchers }) => {
    const route = await addProxy("grpc");
    const open = () => watch(route, ["common"], { requiresLeader: true });
    const [first] = [await open(), await open()];
    await write(7);
    assert.equal(countWatchers(), 1);
    members.network.setConditions({ ...healthyLink, isCut: true });
    await world.until(() => members.machines.every(({ running }) => running!.member.raft.leader === 0n));
    // These pauses are simulated time. Each request must reach a member while there is still no leader.
    first.cancel(0n);
    await world.loop.sleep(100);
    first.create({ key: Buffer.from("own") });
    await world.loop.sleep(100);
    members.network.setConditions(healthyLink);
    await write(3);
    assert.equal(first.model.watchers.size, 1);
  }));

test("gRPC proxy: a client that stops reading delays no other, and shares again when it has caught up", () =>
  simulate(["small budget"], async ({ addProxy, watch, write, countWatchers }) => {
    const route = await addProxy("grpc");
    const [slow] = [await watch(route, ["common"]), await watch(route, ["common"])];
    slow.setPaused(true);
    await write(25, "x".repeat(150_000));
    assert.equal(countWatchers(), 2);
    slow.setPaused(false);
    await write(7);
    assert.equal(countWatchers(), 1);
  }));

for (const kind of ["reverse", "grpc"] as const) {
  test(`${kind} proxy: renewals that require a leader fail when the cluster stays without one`, () =>
    simulate([], async ({ world, members, admin, addProxy }) => {
      const { LeaseGrant, LeaseKeepAlive } = services["etcdserverpb.Lease"];
      const { id } = await admin.retry(() => admin.client.unary(LeaseGrant, LeaseGrant.request.create({ ttl: 600n })));
      const connection = await (await addProxy(kind)).connect();
      const open = () => {
        const outcomes: string[] = [];
        const call = connection.call(LeaseKeepAlive, [["hasleader", "true"]], {
          onResponse: () => outcomes.push("renewed"),
          onEnd: (error) => outcomes.push(String(error?.message)),
        });
        return { outcomes, renew: () => call.send(LeaseKeepAlive.request.create({ id })) };
      };
      const established = open();
      established.renew();
      await world.loop.sleep(1_000);
      world.record("outage");
      members.network.setConditions({ ...healthyLink, isCut: true });
      await world.loop.sleep(5_000);
      const later = open();
      for (const { renew } of [established, later]) renew();
      await world.loop.sleep(500);
      assert.deepEqual([established.outcomes, later.outcomes], [["renewed"], [etcdErrors.NoLeader.message]]);
      await world.loop.sleep(10_000);
      assert.deepEqual(established.outcomes, ["renewed", etcdErrors.NoLeader.message]);
    }));

  test(`${kind} proxy: a read-only transaction leaves a silent member`, () =>
    simulate([], async ({ world, members, addProxy }) => {
      const { Txn } = services["etcdserverpb.KV"];
      const connection = await (await addProxy(kind)).connect();
      const read = etcdserverpb.RequestOp.create({
        requestRange: etcdserverpb.RangeRequest.create({ key: Buffer.from("k") }),
      });
      const findMember = () =>
        new Promise<bigint>((resolve, reject) => {
          const call = connection.call(Txn, [], {
            onResponse: ({ header }) => resolve(header!.memberId),
            onEnd: reject,
          });
          call.send(Txn.request.create({ success: [read] }));
          call.finish();
        });
      const used = await findMember();
      world.streams.conditions.set(memberUrls[members.machines.findIndex(({ id }) => id === used)]!, {
        isSilent: true,
      });
      assert.notEqual(await world.requireService("the transaction", findMember()), used);
    }));
}

test("the gRPC proxy's cache serves no anonymous read once members report authentication", () =>
  simulate([], async ({ world, accounts, addProxy }) => {
    const { library } = await addProxy("grpc");
    await library.get("k", { serializable: true });
    await accounts.create();
    await world.loop.sleep(300);
    await assert.rejects(library.get("k", { serializable: true }), /user name is empty/);
  }));

test("the gRPC proxy's cache is used again after a watch event, and once authentication is disabled", () =>
  simulate([], async ({ world, admin, accounts, addProxy, watch, write }) => {
    const route = await addProxy("grpc");
    /** The proxy does not notice a direct write to a key that nobody watches. */
    const isCached = async (key: string): Promise<boolean> => {
      await route.library.get(key, { serializable: true });
      await admin.retry(() => admin.library.put(key, "new"));
      await world.loop.sleep(300);
      return (await route.library.get(key, { serializable: true })) === undefined;
    };
    const stream = await watch(route, ["common"]);
    await write(1);
    assert.ok(await isCached("after an event"));
    // A member ends the streams without a user when authentication is enabled.
    stream.close({ cancels: true });
    await accounts.create();
    await world.loop.sleep(300);
    const { Authenticate, AuthDisable } = services["etcdserverpb.Auth"];
    const { token } = await admin.client.unary(Authenticate, Authenticate.request.create({ name: "root", password }));
    await admin.client.unary(AuthDisable, AuthDisable.request.create(), { metadata: [["token", token]] });
    await world.loop.sleep(300);
    assert.ok(await isCached("without authentication"));
  }));
