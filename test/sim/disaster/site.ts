import { SeededRandom } from "../../../src/platform/base/testing/seeded-random.ts";
import type { JoinedCluster } from "../../../src/server/core/index.ts";
import { StartError } from "../../../src/server/core/open/start-error.ts";
import { Connection } from "../cluster/connection.ts";
import { LogChecker } from "../cluster/log-checker.ts";
import { drawClockFaults, makePlan, numberOf, optionsOf, type Plan } from "../cluster/plan.ts";
import { chance, pick } from "../world/dice.ts";
import { Machine, type MachineDeps } from "../world/machine.ts";
import { Network } from "../world/network.ts";
import { Trace } from "../world/trace.ts";
import { VirtualLoop } from "../world/virtual-loop.ts";

/** RestartSec of the unit. */
const restartMs = 5_000;

/** The machines of a cluster with their network and their service manager. */
export class Site {
  readonly loop = new VirtualLoop();
  readonly random: SeededRandom;
  readonly plan: Plan;
  readonly learners: number;
  readonly trace: Trace;
  readonly network: Network;
  readonly connection: Connection;
  readonly machines: Machine[] = [];
  readonly faults = new Map<string, number>();
  /** The last message of each member whose start was refused. */
  readonly refusals = new Map<Machine, StartError>();
  /** An operator who gives up entries replaces it. */
  log = new LogChecker();
  error: unknown;
  #lastNumber = 0;

  constructor(seed: number, print?: (line: string) => void) {
    const { loop, count } = this;
    const random = new SeededRandom(seed);
    this.random = random;
    this.plan = {
      ...makePlan(random),
      memberCount: pick(random, [1, 2, 3, 5]),
      corruptCheckMs: 0,
      strictReconfigCheck: false,
    };
    this.learners = random.below(2);
    this.trace = new Trace(() => loop.nowMs, print);
    this.connection = new Connection(loop, random);
    this.network = new Network({
      ...{ loop, random, count, trace: this.trace, encodes: false },
      observe: (message) => void Promise.try(() => this.log.observe(message)).catch(this.fail),
    });
  }

  readonly count = (fault: string): void => void this.faults.set(fault, (this.faults.get(fault) ?? 0) + 1);

  readonly fail = (error: unknown): void => {
    this.error ??= error;
  };

  takeNumber(): number {
    return ++this.#lastNumber;
  }

  /** Messages name a member by its ID until it has published its name. */
  find(name: string): Machine | undefined {
    return this.machines.find((machine) => machine.name === name || machine.id?.toString(16) === name);
  }

  retire(machine: Machine): void {
    machine.retire();
    this.machines.splice(this.machines.indexOf(machine), 1);
  }

  add(number: number, join?: JoinedCluster): Machine {
    const { loop, random, network, trace, count, plan } = this;
    const deps: MachineDeps = {
      ...{ loop, random, network, trace, count, repairsData: true },
      findMachine: (url) => this.find(`m${numberOf(url)}`),
      snapshotCutPerMille: () => 0,
      snapshotStalls: () => false,
      firstStart() {},
      takesSnapshot() {},
      beginsStoreLog() {},
      started: (machine) => this.refusals.delete(machine),
      failed: (machine, error) => {
        if (!(error instanceof StartError && machine.isDamaged)) return this.fail(error);
        this.refusals.set(machine, error);
        loop.after(restartMs, () => machine.switchOn());
      },
    };
    const machine = new Machine(deps, {
      options: optionsOf(number, plan, join),
      clockFaults: drawClockFaults(random, plan),
      takesFiles: chance(random, plan.takesFilesPerMille),
      storeHabits: plan.storeHabits,
    });
    machine.disks.preallocatedBytesMax = 2 << 20;
    this.machines.push(machine);
    return machine;
  }
}
