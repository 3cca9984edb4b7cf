import type { Random } from "../../../src/platform/base/index.ts";
import { etcdserverpb } from "../../../src/wire/protobuf/index.ts";
import { chance, pick } from "../world/dice.ts";
import type { User } from "./accounts.ts";
import { CheckedStream, type WatchContext } from "./checked-stream.ts";
import { limitedWatchesMax } from "./plan.ts";

const { NOPUT, NODELETE } = etcdserverpb.FilterType;
type WatchKind = Partial<etcdserverpb.WatchCreateRequest>;

const range = (key: string, end = "") => ({ key: Buffer.from(key), rangeEnd: Buffer.from(end) });
const largeValues = range("/large/", "/large0");
const users: readonly User[] = ["reader", "reader", "reader", "reader", "revoked", "revoked", "stranger", ""];

/** A run has only a few kinds of watches, so that identical ones are frequent. test/sim/forwarding varies them more. */
export function drawWatchKinds(random: Random): WatchKind[] {
  return [range("a", "z"), pick(random, [range("b"), range("quiet")]), largeValues, range("/large/", "c")].map(
    (keys) => ({
      ...keys,
      prevKv: chance(random, 700),
      fragment: chance(random, 500),
      progressNotify: chance(random, 500),
      filters: pick(random, [[], [], [], [NOPUT], [NODELETE]]),
    }),
  );
}

/** Opens one stream after another, and creates and cancels watches on each. */
export async function runWatchProgram(
  context: WatchContext & { readonly name: string; readonly kinds: readonly WatchKind[] },
  isOver: () => boolean,
): Promise<void> {
  const { route, members, accounts, kinds } = context;
  const { world } = route;
  const { random } = world;
  while (!isOver()) {
    await world.pause(10, 300);
    const login = await accounts.logIn(pick(random, users));
    const connection = await route.connect();
    const stream = new CheckedStream(connection, { ...context, login, requiresLeader: chance(random, 300) });
    const { watchers } = stream.model;
    const watchersMax = 1 + random.below(4);
    const cancelPerMille = pick(random, [0, 30, 200]);
    const isSlow = world.has("slow readers") && chance(random, 400);
    // It reads one window per step, and so spends seconds inside the large responses of a watch that only it has.
    const isThrottled = isSlow && world.has("large values") && chance(random, 700);
    if (isThrottled) {
      stream.create({
        ...range("/large/", `/large0${context.name}`),
        prevKv: true,
        fragment: chance(random, 500),
        filters: [NOPUT],
      });
    }
    // An old revision is undefined in a restored cluster. Without writes, a future one suspends the checks of progress.
    const drawStart = (): number =>
      members.histories.size > 1 || (world.isIdle && chance(random, 800))
        ? 0
        : Math.max(1, members.revision + pick(random, [-20, -3, 0, 1, 1, 5]));
    do {
      if (watchers.size + stream.creating.length < watchersMax) {
        // Events must also arrive in the few milliseconds in which a proxy merges the new watch with others.
        for (let n = world.isIdle || watchers.size === 0 ? 0 : pick(random, [0, 0, 4]); n > 0; n--) {
          world.loop.after(random.below(8), () => route.library.put("/large/small", `${n}`).catch(() => {}));
        }
        await world.pause(0, 8);
        const watchId = chance(random, 200) ? BigInt(100 + random.below(2)) : 0n;
        stream.create({
          ...pick(random, kinds),
          watchId,
          startRevision: BigInt(chance(random, 500) ? 0 : drawStart()),
        });
      }
      if (watchers.size > 0 && chance(random, cancelPerMille)) stream.cancel(pick(random, [...watchers.keys()]));
      if (chance(random, 200)) stream.requestProgress();
      if (isSlow && chance(random, 80)) stream.setPaused(chance(random, 600));
      if (isThrottled) for (const isPaused of [false, true]) stream.setPaused(isPaused);
      if (world.isSettling) stream.setPaused(false);
      stream.checkDelays();
      await world.pause(0, pick(random, [3, 600]));
    } while (stream.isOpen && !isOver() && !chance(random, watchers.size === 0 ? 100 : 5));
    stream.close({ cancels: chance(random, 500) });
    connection.close();
  }
}

/** Opens more identical watches than their user may have. Through a proxy they count once, so all must run. */
export async function watchBeyondLimit(context: WatchContext, isOver: () => boolean): Promise<void> {
  const { route, accounts } = context;
  const login = await accounts.logIn("limited");
  const connection = await route.connect();
  const streams: CheckedStream[] = [];
  for (let n = 0; n <= limitedWatchesMax; n++) {
    streams.push(new CheckedStream(connection, { ...context, login, name: `${route.name}-limited${n}` }));
    streams[n]!.create({ ...largeValues, prevKv: true, filters: [NOPUT] });
    await route.world.loop.sleep(100);
  }
  while (!isOver()) {
    for (const stream of streams) if (stream.isOpen) stream.checkDelays();
    await route.world.loop.sleep(500);
  }
  for (const stream of streams) stream.close({ cancels: false });
  connection.close();
}
