// Clients, both proxies and three members, connected by HTTP/2. See docs/internals/testing/simulation.md.
import type { MemoryDisk } from "../../../src/platform/base/testing/memory-disk.ts";
import { checkHistory } from "../../support/history/check-history.ts";
import { asFailure } from "../cluster/failure.ts";
import { HistoryRecorder } from "../cluster/history-recorder.ts";
import { useKeys } from "../cluster/key-value-client.ts";
import { useLeases } from "../cluster/lease-client.ts";
import { electionTimeoutMs } from "../cluster/plan.ts";
import type { RunOptions, RunReport } from "../cluster/simulated-cluster.ts";
import { pick } from "../world/dice.ts";
import { Accounts } from "./accounts.ts";
import { causeFault } from "./faults.ts";
import { Contest } from "./lock-clients.ts";
import { Members, memberUrls } from "./members.ts";
import { holdStreams, readInOrder, useLibrary, writeLargeValues } from "./other-clients.ts";
import { SimulatedProxy } from "./proxy.ts";
import { RecordedClient } from "./recorded-client.ts";
import { Route } from "./route.ts";
import { drawWatchKinds, runWatchProgram, watchBeyondLimit } from "./watch-clients.ts";
import { World } from "./world.ts";

/** The clients go on for this long after the faults have settled, and must see no error. */
const calmMs = 20_000;
/** It exceeds the deadline, within which the watches from before a restore must end. */
const restoredCalmMs = 7_000;
/** The time for everything after the faults. */
const endingMsMax = 240_000;
/** The time in which timeouts release what closed clients and proxies have left. */
const cleanUpMs = 20_000;

export class ProxyRun {
  readonly #options: RunOptions;
  readonly #world: World;
  readonly #members: Members;
  readonly #recorder: HistoryRecorder;
  #proxies: readonly SimulatedProxy[] = [];
  #routes: readonly Route[] = [];
  #phase: "running" | "ending" | "over" = "running";
  /** The clients that end with the calm phase, and those that also go through a restore. */
  readonly #clients: Promise<unknown>[] = [];
  readonly #lastingClients: Promise<unknown>[] = [];

  constructor(options: RunOptions) {
    this.#options = options;
    this.#world = new World(options.seed, options);
    this.#members = new Members(this.#world);
    this.#recorder = new HistoryRecorder(() => this.#world.loop.nowMs);
  }

  async run(): Promise<RunReport> {
    await this.#world.run(() => this.#story());
    const { loop, trace, plan, counts, error } = this.#world;
    return {
      ...{ seed: this.#options.seed, plan, faults: counts, simulatedMs: loop.nowMs, events: loop.events },
      operations: this.#recorder.operations.length,
      revisions: this.#members.state.revisions.length,
      terms: this.#members.terms,
      traceDigest: trace.digest(),
      failure: error === undefined ? undefined : asFailure(error),
      traceTail: trace.tail(),
    };
  }

  async #story(): Promise<void> {
    const [world, members] = [this.#world, this.#members];
    const { loop } = world;
    const durationMs = this.#options.minutes * 60_000;
    loop.after(durationMs + endingMsMax, () => world.check(false, "all clients finish", `phase "${this.#phase}"`));
    await members.startAll();
    await loop.sleep(200);
    const [reverse, grpc] = [new SimulatedProxy(world, "reverse"), new SimulatedProxy(world, "grpc")];
    this.#proxies = [reverse, grpc];
    const direct = new Route(world, "direct", memberUrls);
    this.#routes = [direct, new Route(world, "reverse", [reverse.url]), new Route(world, "grpc", [grpc.url])];
    const accounts = new Accounts(direct, members);
    if (world.has("users")) await accounts.create();
    await loop.sleep(200);
    const backup = members.machines[0]!.disks.files.crashed({ unsynced: "kept" });
    this.#startWatchers(accounts);
    await loop.sleep(1_000);
    this.#startOthers(accounts);

    const endMs = loop.nowMs + durationMs;
    loop.after(durationMs / 3, () => (world.isIdle = world.has("idle")));
    await world.pause(500, 4_000);
    while (loop.nowMs < endMs) {
      await causeFault(world, members, this.#proxies);
      await world.pause(1_000, 9_000);
    }
    world.isIdle = true;
    await world.settle();
    world.isIdle = false;
    await loop.sleep(calmMs);
    this.#phase = "ending";
    await Promise.all(this.#clients);
    this.#checkHistory();
    if (world.has("restore")) await this.#restore(backup);
    this.#phase = "over";
    await Promise.all(this.#lastingClients);
    await this.#checkCleanUp();
  }

  readonly #isEnding = (): boolean => this.#phase !== "running";

  #start(run: (isOver: () => boolean) => Promise<unknown>, { followsRestores = false } = {}): void {
    if (followsRestores && this.#world.has("restore")) this.#lastingClients.push(run(() => this.#phase === "over"));
    else this.#clients.push(run(this.#isEnding));
  }

  #repeat(write: () => Promise<unknown>): void {
    this.#start(async (isOver) => {
      while (!isOver()) {
        await write();
        await this.#world.until(() => !this.#world.isIdle);
      }
    });
  }

  #startWatchers(accounts: Accounts): void {
    const [world, members] = [this.#world, this.#members];
    const kinds = drawWatchKinds(world.random);
    // The stream without a proxy shows that the checks demand no more than a member does.
    for (const route of world.has("watches") ? this.#routes : []) {
      for (let n = route.name === "direct" ? 1 : 1 + world.random.below(5); n > 0; n--) {
        const context = { route, members, accounts, kinds, name: `${route.name}-watch${n}` };
        this.#start((isOver) => runWatchProgram(context, isOver), { followsRestores: true });
      }
    }
    const route = pick(world.random, this.#routes.slice(1));
    if (world.has("users", "user limits"))
      this.#start((isOver) => watchBeyondLimit({ route, members, accounts }, isOver));
  }

  #startOthers(accounts: Accounts): void {
    const [world, members] = [this.#world, this.#members];
    const recorded = (name: string, route: Route) =>
      new RecordedClient(name, route, { members, recorder: this.#recorder });
    const anyRoute = (): Route => pick(world.random, this.#routes);
    const contest = new Contest(pick(world.random, ["/lock", "/election"] as const));
    for (const route of this.#routes) {
      this.#start((isOver) => useKeys(recorded("kv", route), isOver));
      const context = { route, members, accounts };
      this.#start((isOver) => holdStreams(context, isOver));
      this.#start((isOver) => readInOrder(context, isOver));
      if (world.has("leases")) this.#start((isOver) => useLeases(recorded("lease", route), isOver));
      if (world.has("library")) this.#start((isOver) => useLibrary(context, isOver), { followsRestores: true });
      if (world.has("locks")) this.#repeat(() => contest.runByRpc(route));
      if (world.has("locks", "library")) this.#repeat(() => contest.runByLibrary(route));
    }
    if (world.has("large values")) this.#repeat(() => writeLargeValues(anyRoute()));
    if (world.has("compactions")) {
      const client = recorded("compactor", anyRoute());
      this.#repeat(() =>
        world.pause(500, 6_000).then(() => client.perform({ kind: "compact", revision: members.revision })),
      );
    }
    if (world.has("users", "revoked permissions")) {
      const isApplied = () =>
        new Set(members.machines.map(({ running }) => running?.member.raft.appliedIndex)).size === 1;
      this.#start(() => world.pause(0, 15_000).then(() => accounts.revoke(isApplied)));
    }
  }

  #checkHistory(): void {
    const revisions = this.#members.state.revisions.map((one) => ({
      ...one,
      changes: one.changes.filter(({ key }) => !key.startsWith("/")),
    }));
    const history = this.#recorder.history(revisions, { share: 0, ms: electionTimeoutMs });
    for (const { rule, detail } of checkHistory({ ...history, isPartial: true }))
      this.#world.check(false, rule, detail);
  }

  async #restore(backup: MemoryDisk): Promise<void> {
    const { loop, trace } = this.#world;
    trace.add("fault: restore");
    this.#world.record("outage");
    await this.#members.restore(backup);
    const unchecked = { members: this.#members, recorder: new HistoryRecorder(() => loop.nowMs) };
    let isOver = false;
    const writer = useKeys(new RecordedClient("restored", this.#routes[0]!, unchecked), () => isOver);
    await this.#world.settle();
    await loop.sleep(restoredCalmMs);
    isOver = true;
    await writer;
  }

  async #checkCleanUp(): Promise<void> {
    const budgets = [...this.#members.ports.values()].map(({ budget }) => budget);
    for (const route of this.#routes) await route.close();
    await this.#requireNone(() => ({
      "timers of clients": this.#routes.map(({ process }) => process.incarnation.timerCount),
      "bytes in proxies": this.#proxies.map(({ budget }) => budget.usedBytes),
      "bytes of streams in members": budgets.map((budget) => budget.bytesOf("watches") + budget.bytesOf("leases")),
      watchers: this.#members.countWatchers(),
    }));
    for (const proxy of this.#proxies) await proxy.stop();
    await this.#requireNone(() => ({
      "timers of proxies": this.#proxies.map(({ process }) => process.incarnation.timerCount),
      "bytes in members": budgets.map(({ usedBytes }) => usedBytes),
      sockets: [this.#world.streams.socketCount],
    }));
  }

  async #requireNone(count: () => Record<string, number[]>): Promise<void> {
    const world = this.#world;
    const untilMs = world.loop.nowMs + cleanUpMs;
    const isClean = (): boolean =>
      Object.values(count())
        .flat()
        .every((n) => n === 0);
    await world.until(() => isClean() || world.loop.nowMs > untilMs);
    world.check(isClean(), "nothing is left once the clients are gone", JSON.stringify(count()));
  }
}
