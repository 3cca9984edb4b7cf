import { services } from "../../../src/wire/protobuf/index.ts";
import { SimulatedConnection } from "../proxies/connection.ts";
import { memberUrls } from "../proxies/members.ts";
import { OrderedReader } from "../proxies/ordered-reader.ts";
import type { Load } from "../proxies/plan.ts";
import { SimulatedProxy } from "../proxies/proxy.ts";
import { type Process, World } from "../proxies/world.ts";
import { pick } from "../world/dice.ts";
import { deniedText, ModelCluster } from "./model-cluster.ts";
import { type ClientProgram, isOwn, type Program } from "./program.ts";
import { WatchClient } from "./watch-client.ts";

const { Status } = services["etcdserverpb.Maintenance"];
const { LeaseKeepAlive } = services["etcdserverpb.Lease"];
const { Observe } = services["v3electionpb.Election"];

export type RouteName = "direct" | "reverse" | "grpc";

/** The time after the program, for the responses that are still due. */
const drainMs = 8_000;
const linkBytesPerMs = 1_000;
const restartMs = 1_500;
/** A proxy polls once a second, so it sees this at most once. */
const briefOutageMs = 800;

/** Runs a program on one route. Without a proxy no member fails, as that route shows what a healthy member does. */
export class RouteRun {
  readonly world: World;
  readonly route: RouteName;
  readonly clients = new Map<ClientProgram, WatchClient>();
  readonly cluster: ModelCluster;
  /** When the transcripts end, and what the members were asked for until then. */
  endMs = 0;
  charges: ModelCluster["charges"] = { creations: [], progress: 0 };
  readonly #program: Program;
  readonly #process: Process;
  readonly #proxy: SimulatedProxy | undefined;
  #startMs = 0;

  constructor(route: RouteName, program: Program, options: { seed: number; print?: (line: string) => void }) {
    const loads: Load[] = program.features.has("few streams") ? ["small budget", "few streams"] : ["small budget"];
    this.world = new World(options.seed, { ...options, plan: { loads, faults: [] } });
    this.route = route;
    this.#program = program;
    this.#process = this.world.startProcess();
    this.cluster = new ModelCluster(this.world, program.features.has("upstream 3.4") ? "3.4.23" : "3.7.5");
    this.#proxy = route === "direct" ? undefined : new SimulatedProxy(this.world, route);
    this.world.trace.add(`route ${route} with ${[...program.features].join(", ")}`);
    for (const url of memberUrls) this.world.streams.conditions.set(url, { bytesPerMs: linkBytesPerMs });
  }

  run(): Promise<void> {
    return this.world.run(() => this.#story());
  }

  async #story(): Promise<void> {
    const { world, cluster } = this;
    const { features, durationMs, writes, compactionsMs, expiryMs, crashMs, clients } = this.#program;
    await world.loop.sleep(100);
    this.#startMs = world.loop.nowMs;
    for (const [n, { atMs, keys, bytes }] of writes.entries()) {
      const changes = keys.map((key) => ({ key, value: bytes === 0 ? undefined : `${n}`.padEnd(bytes) }));
      this.#at(atMs, () => {
        const revision = cluster.write(changes);
        for (const client of this.clients.values()) client.onWritten(revision, `write ${n}`);
      });
    }
    for (const atMs of compactionsMs) this.#at(atMs, () => cluster.compact());
    this.#at(expiryMs, () => {
      cluster.hasTokenExpired = true;
      world.record("token expiry");
    });
    if (this.#proxy !== undefined && crashMs < Infinity) this.#at(crashMs, () => this.#crash());
    if (features.has("brief outage")) {
      this.#at(300, () => {
        const member = Object.assign(cluster.findBusiest(), { hasNoLeader: true });
        world.loop.after(briefOutageMs, () => (member.hasNoLeader = false));
      });
    }
    const others = await this.#connect();
    if (features.has("reads")) this.#readInOrder(others).catch(world.fail);
    if (features.has("observers")) this.#observe(others);
    if (features.has("renewals")) this.#at(durationMs / 2, () => this.#renewTogether(others));
    await Promise.all(clients.map((client) => this.#runClient(client)));
    await this.#sleepUntil(durationMs + drainMs);
    await this.#finishTransfers();
    this.endMs = world.loop.nowMs - this.#startMs;
    const [held, open] = [cluster.listWatches().length, this.#countOpenWatches()];
    world.check(held <= open, "members hold only the watches of clients", `${held} for ${open}`);
    this.charges = structuredClone(cluster.charges);
    const transcripts = [...this.clients.values()].map(({ transcript }) => structuredClone(transcript));
    if (this.#proxy !== undefined && features.has("revert")) await this.#revert();
    for (const [n, client] of [...this.clients.values()].entries()) {
      client.close();
      Object.assign(client, { transcript: transcripts[n] });
    }
    others.close();
    await world.loop.sleep(2_000);
    const left = { watches: cluster.listWatches().length, bytes: this.#proxy?.budget.usedBytes ?? 0 };
    world.check(left.watches + left.bytes === 0, "nothing is left once the clients are gone", JSON.stringify(left));
  }

  /** Large responses can take longer than `drainMs` on a link. Only a transfer that goes on extends the run. */
  async #finishTransfers(): Promise<void> {
    const clients = [...this.clients.values()];
    const { streams } = this.world;
    for (let before = 0; streams.sentBytes - before > 100_000 && clients.some(({ isWaiting }) => isWaiting);) {
      before = streams.sentBytes;
      await this.world.loop.sleep(drainMs);
    }
  }

  async #runClient(program: ClientProgram): Promise<void> {
    const { world, cluster } = this;
    await this.#sleepUntil(program.requests[0]!.atMs - 20);
    const connection = await this.#connect();
    if (program.isTool) {
      const call = connection.call(Status, [], { onResponse() {}, onEnd() {} });
      call.send(Status.request.create());
      call.finish();
    }
    const client = new WatchClient(program, {
      world,
      cluster,
      connection,
      readTimeMs: () => world.loop.nowMs - this.#startMs,
    });
    this.clients.set(program, client);
    for (const request of program.requests) {
      await this.#sleepUntil(request.atMs);
      if (client.isOpen) await client.send(request);
    }
    if (program.closeMs === Infinity) return;
    await this.#sleepUntil(program.closeMs);
    client.close();
    await world.loop.sleep(1_000);
    const held = cluster.listWatches().filter((watch) => isOwn(watch) && watch.key.includes(`/${program.name}/`));
    world.check(held.length === 0, "a client's watches end with it", `${held.map(({ key }) => key)}`);
  }

  /** A slow client may not have read its confirmations yet. */
  #countOpenWatches(): number {
    const open = [...this.clients.values()].filter(({ isOpen }) => isOpen);
    return open.reduce((sum, { model, unconfirmedCount }) => sum + model.watchers.size + unconfirmedCount, 0);
  }

  #crash(): void {
    const { world, cluster } = this;
    const member = cluster.findBusiest();
    world.trace.add(`m${member.id} crashes`);
    world.record("member failure");
    cluster.crash(member);
    world.loop.after(restartMs, () => cluster.start(member));
  }

  /** It reads around the writes and the crash, when the members differ. No read may fail. */
  async #readInOrder(connection: SimulatedConnection): Promise<void> {
    const { writes, crashMs, durationMs } = this.#program;
    const reader = new OrderedReader(this.world, connection, this.route);
    const timesMs = [...writes.slice(0, 10).map(({ atMs }) => atMs), crashMs - 8].filter((atMs) => atMs < durationMs);
    for (const atMs of timesMs.sort((a, b) => a - b)) {
      await this.#sleepUntil(atMs);
      for (const serializable of [true, false, true, true]) await reader.read({ serializable });
    }
  }

  /** The election never changes, so a second response is a repetition. */
  #observe(connection: SimulatedConnection): void {
    let count = 0;
    const call = connection.call(Observe, [], {
      onResponse: () => this.world.check(++count === 1, "no response comes twice", "Observe"),
      onEnd: () => this.world.count("observer ended"),
    });
    call.send(Observe.request.create());
    call.finish();
  }

  /** A proxy may combine the renewals of a lease, but only those of one user. The first clients leave at once. */
  #renewTogether(connection: SimulatedConnection): void {
    const { world } = this;
    for (const [n, user] of ["reader", "reader", "reader", "stranger", "reader"].entries()) {
      let result = "none";
      const call = connection.call(LeaseKeepAlive, [["token", user]], {
        onResponse: () => (result = "renewed"),
        onEnd: (error) => (result = `${error?.message}`),
      });
      const expected = user === "reader" ? "renewed" : deniedText;
      call.send(LeaseKeepAlive.request.create({ id: 1n }));
      if (n < 2) world.loop.after(pick(world.random, [1, 3, 5, 202]), call.cancel);
      else world.loop.after(2_000, () => world.check(result === expected, "a renewal has its user's result", result));
    }
  }

  async #revert(): Promise<void> {
    const { world, cluster } = this;
    // A watcher that has seen only the first revision has lost nothing.
    const affected = [...this.clients.values()].flatMap((client) =>
      [...client.model.watchers]
        .filter(([, { nextRevision, request }]) => nextRevision > 2 && nextRevision !== Number(request.startRevision))
        .map(([id]) => ({ client, id })),
    );
    world.trace.add("the members are reverted");
    cluster.revert();
    await world.loop.sleep(drainMs);
    for (const { client, id } of affected) {
      if (!client.isOpen || client.program.readIntervalMs > 0) continue;
      world.count("watch ended by a revert");
      world.check(
        !client.model.watchers.has(id),
        "a watch ends when the revision goes back",
        `${client.program.name}: ${id}`,
      );
    }
  }

  #connect(): Promise<SimulatedConnection> {
    return SimulatedConnection.dial(this.#process, this.#proxy?.url ?? memberUrls[0]!);
  }

  #at(atMs: number, run: () => void): void {
    this.world.loop.after(Math.max(0, this.#startMs + atMs - this.world.loop.nowMs), run);
  }

  #sleepUntil(atMs: number): Promise<void> {
    return new Promise((resolve) => this.#at(atMs, resolve));
  }
}
