// Their keys begin with "/", which keeps them out of the ranges of the recorded clients.
import type { ClientError } from "../../../src/client/light/index.ts";
import { etcdErrors } from "../../../src/platform/base/index.ts";
import { etcdserverpb, services, v3electionpb } from "../../../src/wire/protobuf/index.ts";
import { chance, pick } from "../world/dice.ts";
import type { WatchContext } from "./checked-stream.ts";
import { OrderedReader } from "./ordered-reader.ts";
import type { Route } from "./route.ts";

const { LeaseGrant, LeaseKeepAlive } = services["etcdserverpb.Lease"];
const { Observe } = services["v3electionpb.Election"];

/** Their deletion, with the previous values, is a response of 0.9 to 1.8 MB. */
export async function writeLargeValues(route: Route): Promise<void> {
  const { world, library } = route;
  const value = Buffer.alloc(150_000, `${world.loop.nowMs}`);
  const keys = Array.from({ length: 6 + world.random.below(7) }, (_, n) => `/large/${n}`);
  await Promise.allSettled(keys.map((key) => library.put(key, value)));
  await world.pause(0, 2_000);
  await route.retry(() => library.delete({ prefix: "/large/" }));
  await world.pause(2_000, 8_000);
}

/** Uses the library as a service does: it registers, reads, writes and watches. Each must succeed in time. */
export async function useLibrary({ route, members }: WatchContext, isOver: () => boolean): Promise<void> {
  const { world, library, name } = route;
  const [key, service] = [`/counter/${name}`, `/service/${name}`];
  const serve = <T>(what: string, call: () => Promise<T>) => world.requireService(`${name} ${what}`, route.retry(call));
  const onLost = (reason: Error): void =>
    route.checkSurvival(world.allows("a lease expires"), `registration: ${reason}`);
  await using _registration = await library.register(service, "up", { ttlSeconds: 10, onLost });
  const watch = library.watch(key, { fromRevision: (await library.put(key, "")).revision });
  let changes = 0;
  const watching = (async () => {
    for await (const _ of watch) changes++;
  })();
  while (!isOver()) {
    await world.pause(100, 800);
    await serve("read", () => library.get(key));
    if (world.isIdle) continue;
    const before = changes;
    await serve("write", () => library.put(key, ""));
    // A watch cannot notice every restore, and this one may have missed its event.
    await serve("watch", () => world.until(() => changes > before || members.histories.size > 1));
  }
  await serve("registration", async () => {
    while ((await library.get(service)) === undefined) await world.pause(100, 200);
  });
  await watch.return?.();
  await watching;
}

/** Mixes linearizable and serializable reads on one connection, for as long as that lasts. */
export async function readInOrder({ route, accounts }: WatchContext, isOver: () => boolean): Promise<void> {
  const { world } = route;
  while (!isOver()) {
    const reader = new OrderedReader(world, await route.connect(), route.name);
    while (reader.connection.isOpen && !isOver()) {
      const { metadata } = await accounts.logIn("reader");
      const read = reader.read({ serializable: chance(world.random, 600), metadata });
      await world
        .requireService(`${route.name} read`, read)
        .catch((error: ClientError) => route.checkCallError("Range", error));
      await world.pause(0, pick(world.random, [20, 600]));
    }
    reader.connection.close();
  }
}

/** Renews a lease on a stream that requires a leader, as the Go client does, and observes an election. */
export async function holdStreams({ route, accounts }: WatchContext, isOver: () => boolean): Promise<void> {
  const { world, client } = route;
  const grant = etcdserverpb.LeaseGrantRequest.create({ ttl: 3_600n });
  const { id } = await route.retry(() => client.unary(LeaseGrant, grant));
  while (!isOver()) {
    const { metadata } = await accounts.logIn("reader");
    const connection = await route.connect();
    let isOpen = true;
    let responses = 0;
    const onEnd = (what: string) => (error: ClientError | undefined) => {
      if (!isOpen) return;
      isOpen = false;
      route.checkCallError(what, error!);
      if (error!.message !== etcdErrors.NoLeader.message || world.allows("No member is available")) return;
      route.checkSurvival(route.isLeaderLoss(error!, responses > 0), `${what}: ${error!.message}`);
    };
    const observer = connection.call(Observe, metadata, { onResponse() {}, onEnd: onEnd("Observe") });
    observer.send(v3electionpb.LeaderRequest.create({ name: Buffer.from("/election") }));
    observer.finish();
    const renewals = connection.call(LeaseKeepAlive, [...metadata, ["hasleader", "true"]], {
      onResponse: () => responses++,
      onEnd: onEnd("renewals"),
    });
    for (let sent = 1; isOpen && !isOver(); sent++) {
      renewals.send(etcdserverpb.LeaseKeepAliveRequest.create({ id }));
      const response = world.until(() => responses === sent || !isOpen);
      await world.requireService(`${route.name} renewal`, response);
      await world.pause(100, 3_000);
    }
    isOpen = false;
    connection.close();
  }
}
