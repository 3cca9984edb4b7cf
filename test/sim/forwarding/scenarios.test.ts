// Sequences that random programs rarely reach. In each, the last client must get a response to all its requests.
import assert from "node:assert/strict";
import { test } from "node:test";
import type { Program } from "./program.ts";
import { type RouteName, RouteRun } from "./route-run.ts";
import { client, create, toProgram, write } from "./scenarios.ts";

async function assertServed(route: RouteName, fields: Partial<Program>, prepare?: (run: RouteRun) => void) {
  const run = new RouteRun(route, toProgram(fields), { seed: 1 });
  prepare?.(run);
  await run.run();
  assert.ifError(run.world.error);
  const { waits, ended } = run.clients.get(fields.clients!.at(-1)!)!.transcript;
  assert.deepEqual([ended, [...waits].filter(([, { cameMs }]) => cameMs === undefined)], [undefined, []]);
}

const large = write(200, "a", 1_200_000);

test("a watch is cancelled while the next member repeats its large last event", () =>
  assertServed(
    "reverse",
    {
      clients: [client("A", [create(100, "a"), { atMs: 2_550, kind: "cancel", nth: 0 }])],
      writes: [large, write(2_000, "other")],
      crashMs: 2_500,
    },
    ({ world, cluster }) => {
      // The request reaches the member only after it has sent the event.
      world.loop.after(2_640, () => {
        for (const { url } of cluster.members) world.streams.conditions.set(url, { delayMs: 100 });
      });
    },
  ));

test("an idle cluster reports progress after a failover that repeats a large event", () =>
  assertServed("reverse", {
    clients: [client("A", [create(100, "a"), { atMs: 5_000, kind: "progress" }])],
    writes: [large],
    crashMs: 2_500,
  }));

test("a merged watcher gets progress after a failover, although another one starts in the future", () =>
  assertServed("grpc", {
    clients: [
      client("A", [create(100, "a")], { closeMs: 800 }),
      client("B", [{ ...create(200, "a"), start: 1 }]),
      client("C", [create(300, "a"), { atMs: 2_000, kind: "progress" }]),
    ],
    crashMs: 1_000,
  }));

test("a stream that has had no watch during a revert gets progress afterwards", () =>
  assertServed(
    "grpc",
    {
      clients: [
        client("A", [
          create(100, "a"),
          { atMs: 500, kind: "cancel", nth: 0 },
          create(4_000, "a"),
          create(5_000, "a"),
          { atMs: 6_000, kind: "progress" },
        ]),
      ],
      writes: [write(200, "a"), write(300, "a")],
    },
    ({ world, cluster }) => world.loop.after(1_000, () => cluster.revert()),
  ));
