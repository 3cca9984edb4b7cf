import { applianceVersion, type MemoryBudget, ProxyContacts, Turns } from "../../../src/platform/base/index.ts";
import type { MemoryDisk } from "../../../src/platform/base/testing/memory-disk.ts";
import { reportCluster } from "../../../src/server/api/http/cluster-report.ts";
import { ReportFeed } from "../../../src/server/api/http/report-feed.ts";
import { createClientServer } from "../../../src/server/api/index.ts";
import { UserLimits } from "../../../src/server/api/user-limits/user-limits.ts";
import { decodePayload, type JoinedCluster } from "../../../src/server/core/index.ts";
import { MemberConditions } from "../../../src/server/startup/conditions/member-conditions.ts";
import type { Change } from "../../support/history/records.ts";
import { LogChecker } from "../cluster/log-checker.ts";
import { drawClockFaults, optionsOf } from "../cluster/plan.ts";
import { restoreMachines, salvageToFile } from "../cluster/restore.ts";
import { StateChecker } from "../cluster/state-checker.ts";
import { Machine, type MachineDeps, type Running } from "../world/machine.ts";
import { Network } from "../world/network.ts";
import { Trace } from "../world/trace.ts";
import { fewStreamsMax, limitedWatchesMax, progressNotifyMs, shortTokenTtlMs } from "./plan.ts";
import type { World } from "./world.ts";

const numbers = [1, 2, 3];
export const memberUrls = numbers.map((number) => `http://10.0.0.${number}:2379`);
/** Members split a watch response at 512 KiB more than this. */
const requestBytesMax = 200_000;
const noLimits = { requestsPerSecond: undefined, bytesInFlight: undefined, watches: undefined, prefixes: new Map() };

export function urlOf({ name }: Machine): string {
  return memberUrls[Number(name.slice(1)) - 1]!;
}

/** Three members with their real client ports. */
export class Members {
  readonly machines: Machine[] = [];
  readonly network: Network;
  readonly state: StateChecker;
  /** The changes of each revision, by cluster ID. A restore begins another history. */
  readonly histories = new Map<bigint, (readonly Change[] | undefined)[]>();
  readonly ports = new Map<Machine, { readonly budget: MemoryBudget; close(): Promise<void> }>();
  /** The member with the current fault. */
  faulty: Machine | undefined;
  /** The newest revision that any member has applied. */
  revision = 1;
  /** When a member has last begun to serve. It does not know the tokens from before. */
  startedMs = 0;
  readonly #world: World;
  #log = new LogChecker();

  constructor(world: World) {
    const { loop, random, count, fail } = world;
    this.#world = world;
    this.state = new StateChecker(() => loop.nowMs);
    this.network = new Network({
      ...{ loop, random, count, encodes: false },
      // Raft messages would crowd out the lines about clients.
      trace: new Trace(() => loop.nowMs),
      observe: (message) => void Promise.try(() => this.#log.observe(message)).catch(fail),
    });
    for (const number of numbers) this.#add(number);
    this.#sweep();
  }

  get terms(): number {
    return this.#log.terms;
  }

  countWatchers(): number[] {
    return this.machines.map(({ running }) => running?.metrics.etcd.etcd_debugging_mvcc_watcher_total.value ?? 0);
  }

  startAll(): Promise<void> {
    return this.#world.until(() => {
      for (const machine of this.machines) machine.switchOn();
      return this.machines.every(({ running }) => running?.isReady() && running.member.raft.leader !== 0n);
    });
  }

  async stop(machine: Machine): Promise<void> {
    await this.ports.get(machine)!.close();
    machine.stop();
  }

  /** Replaces the cluster with one that has the data of this disk, at the same addresses. */
  async restore(disk: MemoryDisk): Promise<void> {
    const { clock } = this.#world.startProcess();
    const parent = await this.machines[0]!.running!.member.status.lineage();
    for (const machine of this.machines.splice(0)) machine.retire();
    this.ports.clear();
    await this.#world.pause(100, 8_000);
    this.#log = new LogChecker();
    const { file } = await salvageToFile(disk, clock);
    await restoreMachines({ file, clock, numbers, parent, addMachine: (number, join) => this.#add(number, join) });
    await this.startAll();
  }

  #sweep(): void {
    this.#world.streams.sweep();
    this.#world.loop.after(25, () => this.#sweep());
  }

  #add(number: number, join?: JoinedCluster): Machine {
    const world = this.#world;
    const { loop, random, trace, count, plan } = world;
    const deps: MachineDeps = {
      ...{ loop, random, trace, count, network: this.network, repairsData: false },
      ...(world.has("expiring tokens") && { tokenTtlMs: shortTokenTtlMs }),
      findMachine: () => undefined,
      snapshotCutPerMille: () => 0,
      snapshotStalls: () => false,
      firstStart() {},
      takesSnapshot() {},
      beginsStoreLog() {},
      started: (machine, running) => {
        this.#record(machine, running);
        void world
          .until(() => running.isReady() || running.incarnation.isOver)
          .then(() => this.#listen(machine, running));
      },
      failed: (_, error) => world.fail(error),
    };
    const machine = new Machine(deps, {
      options: { ...optionsOf(number, plan, join), requestBytesMax, watchProgressNotifyMs: progressNotifyMs },
      clockFaults: { ...drawClockFaults(random, plan), sliceGapMsMax: 0 },
      takesFiles: true,
      storeHabits: plan.storeHabits,
    });
    machine.disks.preallocatedBytesMax = 2 << 20;
    this.machines.push(machine);
    return machine;
  }

  #record({ name }: Machine, { member, incarnation }: Running): void {
    if (!this.histories.has(member.clusterId)) this.revision = member.header().revision;
    const history = this.histories.getOrInsert(member.clusterId, []);
    member.kv.onChanges((revision, written) => {
      if (incarnation.isOver || written === undefined) return;
      if (this.histories.size === 1) Promise.try(() => this.state.applied(name, written)).catch(this.#world.fail);
      this.revision = Math.max(this.revision, revision);
      history[written.revision] ??= written.changes.map(({ kind, key, payload }) => ({
        key,
        value: kind === "put" ? decodePayload(payload).value.toString("latin1") : undefined,
      }));
    });
  }

  #listen(machine: Machine, { member, clock, metrics, incarnation }: Running): void {
    if (incarnation.isOver) return;
    const world = this.#world;
    const conditions = new MemberConditions({
      ...{ name: machine.name, member, clock, metrics: metrics.etcd, probes: { list: () => [] } },
      readMachine: async () => ({ space: undefined, installed: applianceVersion, cpuWaitMs: undefined }),
    });
    const feed = new ReportFeed({
      ...{ clock, random: world.random, contacts: new ProxyContacts(clock) },
      report: () => reportCluster(member, { conditions: conditions.list(), trustDigest: undefined }),
      readLinearizably: () => member.kv.checkRead({ serializable: false }),
    });
    const users = new Map([["limited", { ...noLimits, watches: limitedWatchesMax }]]);
    const budget = world.createBudget(clock, 256 << 20);
    const server = createClientServer({
      ...{ member, clock, metrics, budget, logger: world.createLogger(machine.name), turns: new Turns(clock) },
      ...{ version: "3.7.4", receiveBytesMax: 1 << 20, keepalive: {}, warnUnaryMs: 1e9 },
      concurrentStreamsMax: world.has("few streams") ? fewStreamsMax : 1e5,
      ...{ grpcGatewayCertAuth: false, audit: undefined, traces: undefined },
      limits: world.has("user limits") ? new UserLimits({ member, clock }, { default: noLimits, users }) : undefined,
      // The faults of the cluster simulation stop a member without closing its port.
      onInternalError: (error) => void (machine.running?.incarnation === incarnation && world.fail(error)),
      http: () => ({ handle: (request) => feed.handle(request), acceptsWebsocket: () => false }),
    });
    const close = (): Promise<void> => {
      world.streams.listeners.delete(urlOf(machine));
      feed.stop();
      return server.stop(300);
    };
    const onLoss = (): void => {
      world.record("leader loss");
      unsubscribe();
      clock.soon(() => (unsubscribe = member.leadership.loss.onLoss(onLoss)));
    };
    let unsubscribe = member.leadership.loss.onLoss(onLoss);
    this.startedMs = world.loop.nowMs;
    this.ports.set(machine, { budget, close });
    world.streams.listeners.set(urlOf(machine), { process: incarnation, accept: server.accept });
  }
}
