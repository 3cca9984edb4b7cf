import { createHash } from "node:crypto";
import {
  type DataCondition,
  isDiskFull,
  isUnreadable,
  type LogFields,
  type Logger,
  type LogLevel,
  type Random,
} from "../../../src/platform/base/index.ts";
import { SeededRandom } from "../../../src/platform/base/testing/seeded-random.ts";
import { Metrics } from "../../../src/platform/host/index.ts";
import {
  type DataFault,
  isStoreDamage,
  type Member,
  type MemberOptions,
  Repair,
  RepairNeededError,
  type RunningMember,
  startMember,
} from "../../../src/server/core/index.ts";
import { stagingDirs } from "../../../src/server/core/repair/staged-files.ts";
import { plainCredentials } from "../../../src/server/core/testing/plain-credentials.ts";
import { Incarnation } from "./incarnation.ts";
import { type ClockFaults, MachineClock } from "./machine-clock.ts";
import { MachineDisks, type StoreProfile } from "./machine-disks.ts";
import type { Network } from "./network.ts";
import { simulatedSources } from "./repair-sources.ts";
import { SimulatedTransport } from "./simulated-transport.ts";
import type { Trace } from "./trace.ts";
import type { VirtualLoop } from "./virtual-loop.ts";

export interface MachineDeps {
  readonly loop: VirtualLoop;
  readonly random: Random;
  readonly network: Network;
  readonly trace: Trace;
  /** Members check and repair their data. */
  readonly repairsData: boolean;
  readonly tokenTtlMs?: number;
  findMachine(peerUrl: string): Machine | undefined;
  /** Per mille of snapshot chunks that break its connection. */
  snapshotCutPerMille(): number;
  snapshotStalls(): boolean;
  count(fault: string): void;
  /** It is switched on for the first time. */
  firstStart(machine: Machine): void;
  /** Its member is about to install a leader's snapshot. */
  takesSnapshot(machine: Machine): void;
  /** The LevelDB of its running member has filled a log, and creates the next. */
  beginsStoreLog(machine: Machine): void;
  /** A member runs; nothing has been applied yet in this incarnation. */
  started(machine: Machine, running: Running): void;
  /** A process exited without a fault that explains it. */
  failed(machine: Machine, error: unknown): void;
}

export interface Running {
  readonly incarnation: Incarnation;
  readonly member: Member;
  readonly clock: MachineClock;
  readonly metrics: Metrics;
  /** It has replayed its own log and is published to the cluster. */
  isReady(): boolean;
  stop(): Promise<void>;
}

type State =
  | { readonly kind: "off" }
  | { readonly kind: "starting"; readonly incarnation: Incarnation }
  | ({ readonly kind: "running" } & Running)
  | { readonly kind: "stopping"; readonly incarnation: Incarnation }
  /** Its member was removed from the cluster. */
  | { readonly kind: "retired" };

export const dirs = { wal: "/data/member/wal", snap: "/data/member/snap", store: "/data/member/store" };

/** A machine that runs one member: it is switched on, crashes, and is switched on again with the state of its disks. */
export class Machine {
  readonly name: string;
  readonly disks: MachineDisks;
  /** When the current process has finished a pass over its files while they counted as intact. */
  cleanScrubsAtMs: number[] = [];
  /** Some of its files were damaged at some time. */
  isDamaged = false;
  /** The files that were damaged since a repair last replaced the backend. */
  readonly damagedPaths = new Set<string>();
  readonly #deps: MachineDeps;
  readonly #clockFaults: ClockFaults;
  readonly #takesFiles: boolean;
  readonly #random: Random;
  readonly #options: MemberOptions;
  #state: State = { kind: "off" };
  #id: bigint | undefined;
  #hasRun = false;
  #repair: Repair | undefined;
  /** The last process whose start was delayed by a repair. */
  #repairing: Incarnation | undefined;
  /** A disk failure was injected, so the member may exit. */
  #mayFail = false;

  constructor(
    deps: MachineDeps,
    {
      options,
      clockFaults,
      takesFiles,
      storeHabits,
    }: {
      readonly options: MemberOptions;
      readonly clockFaults: ClockFaults;
      /** Otherwise it behaves like an upstream member, and receives snapshots as bbolt files. */
      readonly takesFiles: boolean;
      readonly storeHabits: StoreProfile;
    },
  ) {
    this.name = options.name;
    this.#deps = deps;
    this.#options = options;
    this.#clockFaults = clockFaults;
    this.#takesFiles = takesFiles;
    this.#random = deps.random;
    const random = new SeededRandom(deps.random.below(1 << 30));
    this.disks = new MachineDisks(random, storeHabits, () => {
      if (this.running !== undefined) deps.beginsStoreLog(this);
    });
    // A record that ends within a sector counts as damaged, and damage is limited to a minority.
    if (deps.repairsData) this.disks.blockBytes = 512;
  }

  /** Id of its member; undefined until it has run. */
  get id(): bigint | undefined {
    return this.#id;
  }

  get running(): Running | undefined {
    return this.#state.kind === "running" ? this.#state : undefined;
  }

  get isRetired(): boolean {
    return this.#state.kind === "retired";
  }

  /** Whether a read may fail with this error. */
  explains(error: unknown): boolean {
    return this.isDamaged && (isStoreDamage(error) || isUnreadable(error));
  }

  get isRepairing(): boolean {
    return this.#state.kind === "starting" && this.#state.incarnation === this.#repairing;
  }

  /** What it reports to other members while `isRepairing`. */
  get position(): Repair["position"] {
    return this.#repair?.position;
  }

  /** What its status line says about its data, if it has one. */
  get condition(): DataCondition | undefined {
    return this.isRepairing || this.running !== undefined ? this.#repair?.condition : undefined;
  }

  get action(): Repair["action"] {
    return this.condition && this.#repair?.action;
  }

  switchOn(fault?: DataFault): void {
    if (this.#state.kind !== "off") return;
    const { loop, trace } = this.#deps;
    const incarnation = new Incarnation(loop);
    this.#state = { kind: "starting", incarnation };
    trace.add(`${this.name} starts`);
    if (!this.#hasRun) this.#deps.firstStart(this);
    this.#start(incarnation, fault).catch((error: unknown) => this.#ended(incarnation, error));
  }

  /** The process dies, or the whole machine, which loses what was not synced. */
  crash(kind: "process" | "machine"): void {
    const state = this.#state;
    if (state.kind === "off" || state.kind === "retired") return;
    const { loop, trace } = this.#deps;
    state.incarnation.end();
    if (kind === "process") this.#left();
    this.disks.interrupt();
    this.#mayFail = false;
    this.#state = { kind: "stopping", incarnation: state.incarnation };
    // Interrupted operations complete first.
    loop.after(0, () => {
      const how = this.disks.crash(kind);
      trace.add(`${this.name} crashed (${kind}): ${how}`);
      if (this.#state.kind === "stopping") this.#state = { kind: "off" };
    });
  }

  /** It is never switched on again. */
  retire(): void {
    if (this.isRetired) return;
    this.#deps.trace.add(`${this.name} retires`);
    if ("incarnation" in this.#state) {
      this.#state.incarnation.end();
      this.#left();
    }
    this.disks.interrupt();
    this.#state = { kind: "retired" };
  }

  /** Stops the member like a service manager, or kills it if that takes too long. */
  stop(): void {
    if (this.#state.kind !== "running") return;
    const { incarnation, stop } = this.#state;
    this.#state = { kind: "stopping", incarnation };
    const { trace, loop } = this.#deps;
    trace.add(`${this.name} stops`);
    const done = (): void => {
      if (incarnation.isOver) return;
      incarnation.end();
      this.#left();
      trace.add(`${this.name} stopped`);
      this.disks.crash("process");
      this.#state = { kind: "off" };
    };
    stop().then(done, (error: unknown) => this.#ended(incarnation, error));
    loop.after(stopMsMax, () => {
      if (!incarnation.isOver) this.crash("process");
    });
  }

  #left(): void {
    if (this.#id !== undefined) this.#deps.network.processEnded(this.#id);
  }

  /** The whole process is paused for this long. */
  hold(durationMs: number): void {
    this.running?.incarnation.hold(durationMs);
  }

  failDisk(): void {
    // A failed write may leave a damaged record, and damage is limited to a minority.
    if (this.#deps.repairsData && !this.isDamaged) return;
    this.#mayFail = true;
    this.disks.failNext();
  }

  async #start(incarnation: Incarnation, fault: DataFault | undefined): Promise<void> {
    const { loop, trace, network, snapshotCutPerMille, snapshotStalls, count } = this.#deps;
    const random = new SeededRandom(this.#random.below(1 << 30));
    const clock = new MachineClock({ loop, incarnation, random }, this.#clockFaults);
    const { disk, openBackend } = this.disks.mount(incarnation, clock);
    const repair = this.#deps.repairsData
      ? this.#openRepair(incarnation, { clock, disk, openOffline: openBackend, fault })
      : undefined;
    this.#repair = repair;
    const metrics = new Metrics();
    this.cleanScrubsAtMs = [];
    metrics.etcd.etcd_server_data_checks_total.labels("scrub").inc = () => {
      if (repair?.condition.state === "intact") this.cleanScrubsAtMs.push(loop.nowMs);
    };
    const running: RunningMember = await startMember(
      { ...this.#options, recovery: { peerUrls: [] } },
      {
        clock,
        random,
        disk,
        openBackend: () => openBackend(dirs.store, clock),
        logger: this.#logger(),
        metrics,
        ...(repair && { repair }),
        sha1: (bytes) => createHash("sha1").update(bytes).digest(),
        credentials: { ...plainCredentials, tokenTtlMs: this.#deps.tokenTtlMs ?? plainCredentials.tokenTtlMs },
        connect: ({ memberId: id }, handler) => {
          this.#id = id;
          const transport = new SimulatedTransport({
            id,
            handler,
            incarnation,
            clock,
            random,
            network,
            trace,
            snapshotCutPerMille,
            count,
            snapshotStalls,
          });
          network.attach(id, {
            handler,
            incarnation,
            takesFiles: this.#takesFiles,
            meet: (from) => transport.meet(from),
            takesSnapshot: () => this.#deps.takesSnapshot(this),
          });
          return transport;
        },
        fatal: (error) => loop.after(0, () => this.#ended(incarnation, error)),
      },
      dirs,
    );
    if (incarnation.isOver) return;
    const { member } = running;
    let isReady = false;
    const state = { incarnation, member, clock, metrics, isReady: () => isReady, stop: () => running.stop() };
    this.#state = { kind: "running", ...state };
    this.#hasRun = true;
    trace.add(`${this.name} runs`);
    running.ready.then(
      () => {
        isReady = true;
      },
      () => undefined,
    );
    running.removed.then(
      () => incarnation.after(0, () => this.retire()),
      () => undefined,
    );
    void running.repairDue?.then((due) => {
      if (incarnation.isOver) return;
      this.#state = { kind: "stopping", incarnation };
      const restart = (): void => this.#ended(incarnation, new RepairNeededError(due));
      running.stop().then(restart, restart);
      incarnation.after(10_000, restart);
    });
    this.#deps.started(this, state);
  }

  #openRepair(
    incarnation: Incarnation,
    deps: Pick<Repair["deps"], "clock" | "disk" | "openOffline" | "fault">,
  ): Repair {
    return new Repair({
      ...deps,
      name: this.name,
      dirs,
      isAutomatic: true,
      checkIntervalMs: 2_000,
      repairsMax: Number.POSITIVE_INFINITY,
      logger: this.#logger(),
      sources: simulatedSources({ ...this.#deps, own: this, incarnation }),
      onDelay: () => {
        this.#repairing = incarnation;
        if (!this.isDamaged) this.#deps.failed(this, new Error("it repairs data that nothing has damaged"));
      },
    });
  }

  #ended(incarnation: Incarnation, error: unknown): void {
    if (incarnation.isOver) return;
    const { trace, count, failed } = this.#deps;
    trace.add(`${this.name} ended: ${String(error)}`);
    if (error instanceof RepairNeededError) {
      count(`restart for a repair: ${error.fault.kind}`);
      // No fault here changes data without failing a checksum, or loses an entry unnoticed.
      if (error.fault.kind !== "damaged" || !this.isDamaged) failed(this, error);
      this.crash("process");
      this.#deps.loop.after(300, () => this.switchOn(error.fault));
      return;
    }
    // If the cluster has not removed it, final checks will notice.
    if (String(error).includes("permanently removed")) {
      this.retire();
      return;
    }
    const lacksSpace = this.disks.hasBeenFull && this.#state.kind === "starting" && isDiskFull(error);
    const isExplained = this.#mayFail || this.explains(error) || lacksSpace;
    this.crash("process");
    if (!isExplained) {
      failed(this, error);
      return;
    }
    count("member ended by a disk error");
    this.#deps.loop.after(restartMs, () => this.switchOn());
  }

  /** The replacement reuses the names of the old files. It keeps any damage that it got while it was built. */
  #forgetReplacedBackend(): void {
    const staged = stagingDirs(dirs).store;
    const kept = [...this.damagedPaths].filter((path) => path.startsWith(`${staged}/`));
    this.damagedPaths.clear();
    for (const path of kept) this.damagedPaths.add(path.replace(staged, dirs.store));
  }

  #logger(): Logger {
    const { trace, count } = this.#deps;
    const log = (level: LogLevel) => (msg: string, fields?: LogFields) => {
      if (/^(rebuilt the|repaired the member|raised the|kept a copy)/.test(msg)) count(msg);
      if (msg === "moved the damaged store aside") this.#forgetReplacedBackend();
      // Only a repair can make a leader forget its terms.
      if (msg.startsWith("kept a copy") && !this.#deps.repairsData) this.#deps.failed(this, new Error(msg));
      trace.add(`${this.name} ${level}: ${msg}${fields === undefined ? "" : ` ${inLine(fields)}`}`);
    };
    const nothing = (): void => undefined;
    return { debug: nothing, info: log("info"), warn: log("warn"), error: log("error") };
  }
}

/** Pause of the service manager before it restarts a process. */
const restartMs = 1_000;
/** A member that does not stop within this time is killed. */
const stopMsMax = 30_000;

export function inLine(fields: LogFields): string {
  return JSON.stringify(fields, (_, value) => (typeof value === "bigint" ? value.toString(16) : value));
}
