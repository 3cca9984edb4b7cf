// Sequences that random programs rarely reach. In each, the last client must get a response to all its requests.
import assert from "node:assert/strict";
import { test } from "node:test";
import { expiredText } from "./model-cluster.ts";
import type { Program } from "./program.ts";
import { type RouteName, RouteRun } from "./route-run.ts";
import { client, create, toProgram, write } from "./scenarios.ts";

async function runServed(route: RouteName, fields: Partial<Program>, prepare?: (run: RouteRun) => void) {
  const run = new RouteRun(route, toProgram(fields), { seed: 1 });
  prepare?.(run);
  await run.run();
  assert.ifError(run.world.error);
  const { waits, ended, needlessCompactions } = run.clients.get(fields.clients!.at(-1)!)!.transcript;
  const missing = [...waits].filter(([, { cameMs }]) => cameMs === undefined);
  assert.deepEqual({ ended, missing, needlessCompactions }, { ended: undefined, missing: [], needlessCompactions: [] });
  return run;
}

async function assertServed(...args: Parameters<typeof runServed>): Promise<void> {
  await runServed(...args);
}

/** From this time on, a message to or from a member takes 100 ms. The program starts at 100 ms. */
function delayLinks({ world, cluster }: RouteRun, atMs: number): void {
  world.loop.after(100 + atMs, () => {
    for (const { url } of cluster.members) world.streams.conditions.set(url, { delayMs: 100 });
  });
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
    // The request reaches the member only after it has sent the event.
    (run) => delayLinks(run, 2_540),
  ));

test("an idle cluster reports progress after a failover that repeats a large event", () =>
  assertServed("reverse", {
    clients: [client("A", [create(100, "a"), { atMs: 5_000, kind: "progress" }])],
    writes: [large],
    crashMs: 2_500,
  }));

test("a large event after a failover passes, although the revisions before it have been compacted", () =>
  assertServed("reverse", {
    // A watch that starts in the future keeps the proxy from refreshing the position.
    clients: [client("A", [create(100, "a"), { ...create(150, "b"), start: 1_000 }])],
    writes: [write(2_600, "other"), write(2_700, "other"), write(2_805, "a", 1_200_000)],
    compactionsMs: [2_800],
    crashMs: 1_000,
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

test("a merged watcher that starts at the next revision does not hold back progress", () =>
  assertServed("grpc", {
    clients: [client("A", [create(100, "a"), { ...create(200, "a"), start: 1 }, { atMs: 1_000, kind: "progress" }])],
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

for (const route of ["reverse", "grpc"] as const) {
  test(`${route} proxy: a stream stays during an election that one member does not notice`, () =>
    // The next member would reject the expired token.
    assertServed(
      route,
      { clients: [client("A", [create(100, "a")], { user: "expiring" })], writes: [write(9_000, "a")], expiryMs: 300 },
      ({ world, cluster }) =>
        world.loop.after(1_000, () => {
          const used = cluster.findBusiest();
          const noticing = [used, cluster.members.find((one) => one !== used)!];
          for (const member of noticing) member.hasNoLeader = true;
          world.loop.after(5_500, () => {
            for (const member of noticing) member.hasNoLeader = false;
          });
        }),
    ));
}

for (const recovers of [true, false]) {
  const title = recovers ? "stays at a member whose recovery is reported" : "leaves a member whose failure goes on";
  test(`a stream ${title} behind large events`, async () => {
    const clients = [..."ABCD"].map((name) => client(name, [create(100, "large")]));
    clients.push(client("E", [create(100, "a")]));
    const writes = [write(1_500, "large", 900_000), write(8_000, "a")];
    const { charges } = await runServed("reverse", { clients, writes, durationMs: 9_000 }, ({ world, cluster }) =>
      world.loop.after(400, () => {
        const member = Object.assign(cluster.findBusiest(), { hasNoLeader: true });
        world.loop.after(800, () => (member.hasNoLeader = !recovers));
      }),
    );
    assert.equal(charges.creations.length, recovers ? 5 : 10);
  });
}

for (const change of [create(1_000, "b"), { atMs: 1_000, kind: "cancel", nth: 1 } as const]) {
  const sharing = (fields = {}) => [
    client("A", [create(100, "a"), create(100, "quiet")], fields),
    client("B", [create(200, "a"), create(200, "quiet"), change], fields),
  ];

  test(`a stream with an expired token keeps its shared watches after a request to ${change.kind} one`, async () => {
    const clients = sharing({ user: "expiring" });
    const run = await runServed("grpc", { clients, writes: [write(2_000, "a")], expiryMs: 500 });
    const { rejections, waits } = run.clients.get(clients[1]!)!.transcript;
    assert.deepEqual(rejections, change.kind === "create" ? ["", "", expiredText] : ["", ""]);
    assert.ok(waits.has("write 0 at watch 0") && run.world.counts.has("moved a watch stream: identical watches"));
  });

  test(`no compaction ends a shared watch after a request to ${change.kind} one`, async () => {
    const timesMs = Array.from({ length: 40 }, (_, n) => 1_000 + 10 * n);
    const writes = timesMs.map((atMs) => write(atMs, "a"));
    const run = await runServed("grpc", { clients: sharing(), writes, compactionsMs: timesMs });
    assert.equal(run.world.counts.get("watch compacted"), undefined);
  });
}

test("a stream does not try again to leave its shared feed while it creates a watch there", async () => {
  // The last request comes after the attempt has failed, and before the member has responded to the one for "b".
  const requests = [create(200, "a"), create(1_000, "b"), create(1_300, "c")];
  const clients = [client("A", [create(100, "a")], { user: "expiring" }), client("B", requests, { user: "expiring" })];
  const { world } = await runServed("grpc", { clients, expiryMs: 500 }, (run) => delayLinks(run, 900));
  assert.equal(world.counts.get("a watch stream stays on its shared feed"), 1);
});

test("a progress request gets no response that the member gave before it", () =>
  assertServed(
    "grpc",
    {
      clients: [
        client("A", [create(100, "a"), { atMs: 1_000, kind: "progress" }]),
        client("B", [create(200, "a"), { atMs: 1_180, kind: "progress" }]),
      ],
      writes: [write(1_120, "other")],
    },
    (run) => delayLinks(run, 900),
  ));

test("a feed joins no other while one of its clients is leaving it", async () => {
  // C leaves the feed of A and B, and gets ahead of it by a progress request. After 5 s, that feed would join C's.
  const requests = [create(300, "a"), create(1_000, "c"), { atMs: 1_500, kind: "cancel", nth: 1 } as const];
  await assertServed(
    "grpc",
    {
      clients: [
        client("A", [create(100, "a")]),
        client("C", [...requests, { atMs: 4_000, kind: "progress" }]),
        client("B", [create(200, "a"), create(5_950, "b")]),
      ],
      writes: [write(3_000, "other"), write(8_000, "b")],
    },
    (run) => delayLinks(run, 5_500),
  );
});

test("a quiet watch keeps its position while the next member has yet to confirm it", () =>
  assertServed(
    "reverse",
    {
      clients: [client("A", [create(100, "a"), { atMs: 700, kind: "progress" }])],
      writes: [write(300, "other"), write(400, "other"), write(5_000, "a")],
      compactionsMs: [800],
      crashMs: 1_000,
    },
    (run) => {
      delayLinks(run, 900);
      // The second member fails before the proxy has its confirmation.
      run.world.loop.after(1_350, () => run.cluster.crash(run.cluster.findBusiest()));
    },
  ));
