// A proxy at the limits of its memory budget and of the members' streams.
import assert from "node:assert/strict";
import { test } from "node:test";
import { memberLimits } from "../../../src/proxy/core/index.ts";
import { etcdserverpb, services } from "../../../src/wire/protobuf/index.ts";
import { fewStreamsMax } from "./plan.ts";
import type { Route } from "./route.ts";
import { simulate } from "./scenario.ts";

const { Watch } = services["etcdserverpb.Watch"];
const { Put } = services["etcdserverpb.KV"];
const { LeaseGrant, LeaseKeepAlive } = services["etcdserverpb.Lease"];

/** Watches "key" on a connection of its own. Each number gives another range, so that a gRPC proxy shares nothing. */
async function watch(route: Route, number: number) {
  const seen = { isCreated: false, events: 0, error: undefined as string | undefined };
  const call = (await route.connect()).call(Watch, [], {
    onResponse({ events }) {
      seen.isCreated = true;
      seen.events += events.length;
    },
    onEnd: (error) => (seen.error = `${error?.message}`),
  });
  const range = { key: Buffer.from("key"), rangeEnd: Buffer.from(`key${number}`) };
  call.send(Watch.request.create({ createRequest: etcdserverpb.WatchCreateRequest.create(range) }));
  await route.world.until(() => seen.isCreated || seen.error !== undefined);
  return { call, seen };
}

/** The flow-control windows of so many streams exceed the budget. */
const clientCount = 205;
const eventCount = 6;

for (const kind of ["reverse", "grpc"] as const) {
  for (const readerCount of [5, clientCount]) {
    test(`${kind} proxy: the ${readerCount} of ${clientCount} clients that read get all of a burst beyond the budget`, () =>
      simulate(["small budget"], async ({ world, admin, addProxy }) => {
        const route = await addProxy(kind);
        const clients = await Promise.all(Array.from({ length: clientCount }, (_, n) => watch(route, n)));
        const readers = clients.filter((_, n) => n % (clientCount / readerCount) === 0);
        for (const one of clients) one.call.setPaused(!readers.includes(one));
        for (let n = 0; n < eventCount; n++) await admin.library.put("key", Buffer.alloc(100_000));
        const untilMs = world.loop.nowMs + 5_000;
        await world.until(() => readers.every(({ seen }) => seen.events === eventCount) || world.loop.nowMs > untilMs);
        const outcomes = new Set(readers.map(({ seen }) => seen.error ?? seen.events));
        assert.deepEqual([...outcomes], [eventCount]);
      }));
  }

  test(`${kind} proxy: watches at the limit of streams leave room for calls and renewals, and name the limit`, () =>
    simulate(["few streams"], async ({ world, addProxy }) => {
      const route = await addProxy(kind);
      const watches = [await watch(route, 0)];
      while (watches.at(-1)!.seen.error === undefined && watches.length < 1_000)
        watches.push(await watch(route, watches.length));
      assert.match(`${watches.pop()!.seen.error}`, /allows 12 on each connection \(--max-concurrent-streams\)/);
      assert.ok(watches.length >= memberLimits.connectionsMax * (fewStreamsMax - 1), `${watches.length} watches`);

      const connection = await route.connect();
      const { id } = await connection.unary(LeaseGrant, LeaseGrant.request.create({ ttl: 60n }));
      assert.equal((await connection.unary(LeaseKeepAlive, LeaseKeepAlive.request.create({ id }))).ttl, 60n);
      await connection.unary(Put, Put.request.create({ key: Buffer.from("key") }));
      const isServed = () => watches.every(({ seen }) => seen.events === 1);
      await world.requireService("the event", world.until(isServed));

      watches[0]!.call.cancel();
      watches.at(-1)!.call.cancel();
      assert.equal((await watch(route, 0)).seen.error, undefined);
    }));
}
