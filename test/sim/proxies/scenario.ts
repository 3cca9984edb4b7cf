// Sets up fixed scenarios in the simulated world.
import assert from "node:assert/strict";
import { Accounts } from "./accounts.ts";
import { CheckedStream } from "./checked-stream.ts";
import { Members, memberUrls } from "./members.ts";
import type { Load } from "./plan.ts";
import { SimulatedProxy } from "./proxy.ts";
import { Route } from "./route.ts";
import { World } from "./world.ts";

async function startCluster(world: World) {
  const members = new Members(world);
  await members.startAll();
  const admin = new Route(world, "direct", memberUrls);
  const accounts = new Accounts(admin, members);
  const streams: CheckedStream[] = [];
  if (world.has("users")) await accounts.create();
  return {
    ...{ world, members, admin, accounts },
    countWatchers: () => members.countWatchers().reduce((sum, count) => sum + count),
    async addProxy(kind: "reverse" | "grpc", name: string = kind) {
      const route = new Route(world, kind, [new SimulatedProxy(world, kind, name).url]);
      await world.loop.sleep(500);
      return route;
    },
    async watch(route: Route, keys: readonly string[], { startRevision = 0n, requiresLeader = false } = {}) {
      const login = await accounts.logIn("reader");
      const stream = new CheckedStream(await route.connect(), {
        route,
        members,
        accounts,
        login,
        requiresLeader,
        name: `watch${streams.length}`,
      });
      for (const key of keys) stream.create({ key: Buffer.from(key), startRevision });
      streams.push(stream);
      return stream;
    },
    /** Writes once a second. All streams must stay open and get their events. */
    async write(seconds: number, value = "") {
      for (let n = 0; n < seconds; n++) {
        await admin.retry(() => admin.library.put("common", value));
        await world.loop.sleep(1_000);
        for (const stream of streams) stream.checkDelays();
      }
      assert.ok(streams.every(({ isOpen }) => isOpen));
    },
  };
}

export type Site = Awaited<ReturnType<typeof startCluster>>;

export async function simulate(loads: Load[], story: (site: Site) => Promise<void>) {
  const world = new World(1, { plan: { loads, faults: [] } });
  world.loop.after(600_000, () => world.check(false, "the scenario ends", "it has taken ten minutes"));
  await world.run(async () => story(await startCluster(world)));
  assert.ifError(world.error);
}
