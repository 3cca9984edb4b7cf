import { SeededRandom } from "../../../src/platform/base/testing/seeded-random.ts";
import type { JoinedCluster } from "../../../src/server/core/index.ts";
import { chance } from "../world/dice.ts";
import { Machine, type Running } from "../world/machine.ts";
import { Network } from "../world/network.ts";
import { Trace } from "../world/trace.ts";
import { VirtualLoop } from "../world/virtual-loop.ts";
import { AccountClient } from "./account-client.ts";
import { accountsOf } from "./accounts-of.ts";
import { Client } from "./client.ts";
import { DataDamager } from "./data-damager.ts";
import { asFailure, SimulationFailure } from "./failure.ts";
import { FinalChecks } from "./final-checks.ts";
import { hashOf } from "./hash-of.ts";
import { HistoryRecorder } from "./history-recorder.ts";
import { readKeys, useKeys } from "./key-value-client.ts";
import { holdLeases, revokeLeases, useLeases } from "./lease-client.ts";
import { LogChecker } from "./log-checker.ts";
import { MembershipChanger } from "./membership-changer.ts";
import { Nemesis } from "./nemesis.ts";
import { drawClockFaults, makePlan, numberOf, optionsOf, type Plan } from "./plan.ts";
import { StateChecker } from "./state-checker.ts";
import { WatchClient } from "./watch-client.ts";

export interface RunOptions {
  readonly seed: number;
  /** Simulated time with faults; recovery comes in addition. */
  readonly minutes: number;
  /** Synced files of a minority are damaged, and members check and repair their data. */
  readonly damagesData?: boolean;
  /** Called with every line of the trace. */
  readonly print?: (line: string) => void;
}

export interface RunReport {
  readonly seed: number;
  /** What the seed has chosen. */
  readonly plan: object;
  readonly simulatedMs: number;
  readonly events: number;
  readonly operations: number;
  readonly revisions: number;
  readonly terms: number;
  readonly faults: ReadonlyMap<string, number>;
  /** Equal for identical runs. */
  readonly traceDigest: string;
  readonly failure: SimulationFailure | undefined;
  readonly traceTail: readonly string[];
}

/** Interval for checking all members. */
const pollIntervalMs = 700;
/** Time for watchers to catch up, on a working network. */
const drainMs = 3_000;
/** Ten times the maximum of a busy day. */
const eventsPerMinuteMax = 1_500_000;
const everything = { key: "\0", end: "\0" };

/** A cluster, its clients and its faults, in a simulation determined by one seed. */
export class SimulatedCluster {
  readonly #options: RunOptions;
  readonly #random: SeededRandom;
  readonly #loop = new VirtualLoop();
  readonly #trace: Trace;
  readonly #plan: Plan;
  readonly #log = new LogChecker();
  readonly #state: StateChecker;
  readonly #recorder: HistoryRecorder;
  readonly #network: Network;
  readonly #machines: Machine[] = [];
  readonly #nemesis: Nemesis;
  readonly #changer: MembershipChanger;
  readonly #watchers: WatchClient[] = [];
  readonly #faults = new Map<string, number>();
  #failure: SimulationFailure | undefined;
  /** Faults and clients have ended. */
  #isEnding = false;
  #isDone = false;

  constructor(options: RunOptions) {
    this.#options = options;
    this.#random = new SeededRandom(options.seed);
    this.#plan = makePlan(this.#random);
    const now = () => this.#loop.nowMs;
    this.#trace = new Trace(now, options.print);
    this.#state = new StateChecker(now);
    this.#recorder = new HistoryRecorder(now);
    const loop = this.#loop;
    const trace = this.#trace;
    const count = (fault: string) => this.#count(fault);
    this.#network = new Network({
      loop,
      trace,
      count,
      random: this.#branch(),
      encodes: this.#plan.encodes,
      observe: (message) => {
        this.#guard(() => this.#log.observe(message));
        this.#nemesis.observe(message);
      },
    });
    for (let number = 1; number <= this.#plan.memberCount; number++) {
      this.#machines.push(this.#createMachine(number));
    }
    this.#changer = new MembershipChanger({
      loop,
      trace,
      count,
      random: this.#branch(),
      machines: this.#machines,
      addsOnlyLearners: options.damagesData === true,
      votersMin: this.#plan.memberCount,
      createMachine: (number, join) => this.#createMachine(number, join),
    });
    this.#nemesis = new Nemesis({
      loop,
      trace,
      count,
      random: this.#branch(),
      network: this.#network,
      machines: this.#machines,
      faultIntervalMs: this.#plan.faultIntervalMs,
      firstStartCutPerMille: this.#plan.firstStartCutPerMille,
    });
  }

  async run(): Promise<RunReport> {
    this.#trace.add(`seed ${this.#options.seed}, plan ${JSON.stringify(this.#plan)}`);
    // Only a member can have left a promise unhandled: in reality that crashes its process.
    const unhandled = (error: unknown): void => this.#fail(asFailure(error));
    process.on("unhandledRejection", unhandled);
    try {
      this.#story().catch((error: unknown) => this.#fail(asFailure(error)));
      await this.#loop.runUntil(() => {
        if (this.#loop.events > this.#eventsMax) this.#fail(busyFor(this.#eventsMax));
        return this.#isDone || this.#failure !== undefined;
      });
    } catch (error) {
      this.#fail(asFailure(error));
    } finally {
      process.off("unhandledRejection", unhandled);
    }
    return {
      seed: this.#options.seed,
      plan: this.#plan,
      simulatedMs: this.#loop.nowMs,
      events: this.#loop.events,
      operations: this.#recorder.operations.length,
      revisions: this.#state.revisions.length,
      terms: this.#log.terms,
      faults: this.#faults,
      traceDigest: this.#trace.digest(),
      failure: this.#failure,
      traceTail: this.#trace.tail(),
    };
  }

  /** Members that respond to one another ever faster may prevent time from advancing. */
  get #eventsMax(): number {
    return eventsPerMinuteMax * (this.#options.minutes + 1);
  }

  async #story(): Promise<void> {
    for (const machine of this.#machines) machine.switchOn();
    const isOver = () => this.#isEnding;
    const clients = this.#startClients(isOver);
    const accounts = new AccountClient(this.#client("accounts"));
    clients.push(accounts.run(isOver));
    this.#pollMembers();
    const nemesis = this.#pausesLeader ? this.#nemesis.runAfterLeaderPause(isOver) : this.#nemesis.run(isOver);
    const changer = this.#plan.changesMembers ? this.#changer.run(isOver) : undefined;
    const damager = this.#options.damagesData ? this.#startDamager(isOver) : undefined;
    await this.#loop.sleep(this.#options.minutes * 60_000);
    this.#isEnding = true;
    this.#trace.add("all faults end");
    await nemesis;
    await changer;
    const checks = this.#finalChecks();
    await checks.comesBack();
    await damager?.allAreRepaired();
    await Promise.all(clients);
    await accounts.check();
    await this.#drained(checks);
    checks.historyIsPossible();
    this.#isDone = true;
  }

  #startDamager(isOver: () => boolean): DataDamager {
    const deps = { loop: this.#loop, random: this.#branch(), trace: this.#trace, machines: this.#machines };
    const damager = new DataDamager({ ...deps, count: (fault) => this.#count(fault) });
    this.#background(damager.run(isOver));
    return damager;
  }

  /** Waits until watchers have all events. A lease that expires meanwhile adds more, for which they need time again. */
  async #drained(checks: FinalChecks): Promise<void> {
    for (;;) {
      const { lastRevision } = this.#state;
      await this.#loop.sleep(drainMs);
      await checks.membersAgree();
      if (this.#state.lastRevision === lastRevision) return;
    }
  }

  #finalChecks(): FinalChecks {
    return new FinalChecks({
      loop: this.#loop,
      plan: this.#plan,
      machines: this.#machines,
      state: this.#state,
      recorder: this.#recorder,
      client: (name) => this.#client(name),
      endAllFaults: () => {
        this.#nemesis.endAllFaults();
        return this.#changer.settle();
      },
    });
  }

  /**
   * Random faults rarely let a lease outlive a paused leader, so some runs begin with that. The seed chooses them,
   * because a further random number would change the runs that have found bugs.
   */
  get #pausesLeader(): boolean {
    return this.#options.seed % 13 === 0;
  }

  #startClients(isOver: () => boolean): Promise<void>[] {
    const { keyValue, readers, lease, watch } = this.#plan.clients;
    const running: Promise<void>[] = [];
    for (let n = 1; n <= keyValue; n++) running.push(useKeys(this.#client(`kv${n}`), isOver));
    for (let n = 1; n <= readers; n++) running.push(readKeys(this.#client(`reader${n}`), isOver));
    for (let n = 1; n <= lease; n++) running.push(useLeases(this.#client(`lease${n}`), isOver));
    running.push(revokeLeases(this.#client("revoker"), isOver));
    if (this.#pausesLeader) running.push(holdLeases(this.#client("holder"), isOver));
    for (let n = 1; n <= watch; n++) {
      const range = n === 1 ? everything : { key: "b", end: "e" };
      const now = () => this.#loop.nowMs;
      const watcher = new WatchClient(this.#client(`watch${n}`), { range, now });
      this.#watchers.push(watcher);
      if (n === 1 && this.#plan.pageCacheBytesMax === 0) running.push(watcher.followCompactions(isOver));
      // Until the very end: watchers must catch up.
      this.#background(watcher.run(() => this.#isDone));
    }
    this.#recorder.addWatches(() => this.#watchers.flatMap((watcher) => watcher.records(this.#state.lastRevision)));
    return running;
  }

  #client(name: string): Client {
    const deps = { loop: this.#loop, machines: this.#machines, recorder: this.#recorder };
    const { valueBytesMin } = this.#plan;
    return new Client(name, { ...deps, valueBytesMin, random: this.#branch() });
  }

  #createMachine(number: number, join?: JoinedCluster): Machine {
    const deps = {
      loop: this.#loop,
      random: this.#branch(),
      network: this.#network,
      trace: this.#trace,
      repairsData: this.#options.damagesData === true,
      findMachine: (url: string) => this.#machines.find(({ name }) => name === `m${numberOf(url)}`),
      snapshotCutPerMille: () => (this.#isEnding ? 0 : 300),
      snapshotStalls: () => this.#nemesis.stallsSnapshot(),
      count: (fault: string) => this.#count(fault),
      firstStart: (machine: Machine) => this.#nemesis.firstStart(machine),
      takesSnapshot: (machine: Machine) => this.#nemesis.takesSnapshot(machine),
      beginsStoreLog: (machine: Machine) => this.#nemesis.beginsStoreLog(machine),
      started: (machine: Machine, running: Running) => this.#started(machine, running),
      failed: ({ name }: Machine, error: unknown) => {
        const detail = error instanceof Error ? (error.stack ?? String(error)) : String(error);
        this.#fail(new SimulationFailure("members keep running", `${name} ended: ${detail}`));
      },
    };
    const clockFaults = drawClockFaults(this.#random, this.#plan);
    const takesFiles = chance(this.#random, this.#plan.takesFilesPerMille);
    const options = optionsOf(number, this.#plan, join);
    const { storeHabits } = this.#plan;
    return new Machine(deps, { options, clockFaults, takesFiles, storeHabits });
  }

  #started(machine: Machine, { member, incarnation }: Running): void {
    member.kv.onChanges((_revision, written) => {
      if (incarnation.isOver) return;
      if (written !== undefined) {
        this.#guard(() => this.#state.applied(machine.name, written));
        return;
      }
      // A snapshot from the leader replaces the whole key space.
      this.#count("snapshot installed");
      this.#nemesis.tookSnapshot(machine);
    });
  }

  /** Regularly compares the position and the data of all members. */
  #pollMembers(): void {
    const poll = (): void => {
      for (const machine of this.#machines) {
        this.#background(hashOf(machine, this.#state));
        this.#background(accountsOf(machine, this.#state));
        this.#checkPosition(machine);
      }
      if (!this.#isDone) this.#loop.after(pollIntervalMs, poll);
    };
    this.#loop.after(pollIntervalMs, poll);
  }

  /** While a member replays its own log, its data is ahead of its applied index. */
  #checkPosition({ name, running }: Machine): void {
    if (running === undefined || !running.isReady()) return;
    const { revision } = running.member.header();
    const index = running.member.raft.appliedIndex;
    this.#guard(() => this.#state.position(name, { index, revision }));
  }

  #branch(): SeededRandom {
    return new SeededRandom(this.#random.below(1 << 30));
  }

  #count(fault: string): void {
    this.#faults.set(fault, (this.#faults.get(fault) ?? 0) + 1);
  }

  #background(work: Promise<unknown>): void {
    work.catch((error: unknown) => this.#fail(asFailure(error)));
  }

  /** A check may run in the middle of a member's work, which must not swallow its error. */
  #guard(check: () => void): void {
    try {
      check();
    } catch (error) {
      this.#fail(asFailure(error));
    }
  }

  #fail(failure: SimulationFailure): void {
    if (this.#failure !== undefined || this.#isDone) return;
    this.#failure = failure;
    this.#trace.add(`FAILED ${failure.message}`);
  }
}

function busyFor(events: number): SimulationFailure {
  return new SimulationFailure("members do not exchange messages endlessly", `more than ${events} events`);
}
