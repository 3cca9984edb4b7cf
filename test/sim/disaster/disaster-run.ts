// Read errors and damage on any number of members, in clusters of any size. See docs/internals/testing/simulation.md.
import { crc32 } from "node:zlib";
import { etcdserverpb } from "../../../src/wire/protobuf/index.ts";
import { asFailure, SimulationFailure } from "../cluster/failure.ts";
import { Nemesis } from "../cluster/nemesis.ts";
import type { RunOptions, RunReport } from "../cluster/simulated-cluster.ts";
import { between, chance, pick } from "../world/dice.ts";
import type { Machine } from "../world/machine.ts";
import { cutPower, damageSome, destroyAll, failReads } from "./disk-faults.ts";
import { Ledger } from "./ledger.ts";
import { Operator } from "./operator.ts";
import { salvageAndRestore } from "./salvage.ts";
import { Site } from "./site.ts";

/** The time that a cluster gets to return by itself. */
const returnMsMax = 90_000;
const faultsMs = 7_500;
/** Each member may need a command of its own. */
const remediesMax = 6;

interface DisasterOptions extends RunOptions {
  /** The first damage is the loss of all data. @default false */
  readonly losesAllData?: boolean;
}

export class DisasterRun {
  readonly #options: DisasterOptions;
  readonly #site: Site;
  readonly #ledger: Ledger;
  readonly #operator: Operator;

  constructor(options: DisasterOptions) {
    this.#options = options;
    this.#site = new Site(options.seed, options.print);
    this.#ledger = new Ledger(this.#site);
    this.#operator = new Operator(this.#site, this.#ledger);
  }

  async run(): Promise<RunReport> {
    const site = this.#site;
    const { loop, trace, plan, faults, fail } = site;
    let isDone = false;
    process.on("unhandledRejection", fail);
    this.#story().then(() => (isDone = true), fail);
    await loop.runUntil(() => isDone || site.error !== undefined).catch(fail);
    process.off("unhandledRejection", fail);
    return {
      ...{ seed: this.#options.seed, plan, faults, simulatedMs: loop.nowMs, events: loop.events },
      operations: this.#ledger.operations,
      revisions: site.machines[0]?.running?.member.header().revision ?? 0,
      terms: site.log.terms,
      traceDigest: trace.digest(),
      failure: site.error === undefined ? undefined : asFailure(site.error),
      traceTail: trace.tail(),
    };
  }

  async #story(): Promise<void> {
    const site = this.#site;
    site.count(`${site.plan.memberCount} voters, ${site.learners} learners`);
    while (site.machines.length < site.plan.memberCount) site.add(site.takeNumber()).switchOn();
    await this.#requireReturn("a new cluster starts");
    this.#operator.takeBackup();
    await this.#causeFaults({ isDamaging: false, durationMs: faultsMs });
    await this.#requireReturn("transient errors leave no outage");
    for (let spentMs = faultsMs; spentMs < this.#options.minutes * 60_000; spentMs += faultsMs) {
      if (this.#options.losesAllData && spentMs === faultsMs) await destroyAll(site);
      else await this.#beginOperation();
      await this.#causeFaults({ isDamaging: true, durationMs: between(site.random, [1, 2 * faultsMs]) });
      for (let remedies = 0; !(await this.#returns()); remedies++) {
        if (remedies === remediesMax) throw new SimulationFailure("remedies work", this.#operator.describe());
        await this.#checkUnchanged();
        await this.#operator.followRemedy();
        if (remedies === 0 && chance(site.random, 300))
          await this.#causeFaults({ isDamaging: true, durationMs: 1_000 });
      }
    }
  }

  /** Sometimes the next faults hit a recovery or a restore. */
  async #beginOperation(): Promise<void> {
    const site = this.#site;
    const machine = pick(site.random, site.machines);
    const dice = site.random.below(10);
    if (dice === 0) {
      site.count("faults during a recovery");
      await this.#operator.recover(machine, machine.running!.member.raft.lastIndex);
    } else if (dice === 1) {
      site.count("faults during a restore");
      await salvageAndRestore(machine, { site, ledger: this.#ledger });
    }
  }

  async #causeFaults({
    isDamaging,
    durationMs,
  }: {
    readonly isDamaging: boolean;
    readonly durationMs: number;
  }): Promise<void> {
    const site = this.#site;
    const { loop, random, machines } = site;
    const untilMs = loop.nowMs + durationMs;
    const clients = ["a", "b", "c"].map((name) => this.#useKeys(name, untilMs));
    const nemesis = new Nemesis({ ...site, faultIntervalMs: 0, firstStartCutPerMille: 0 });
    const faults = [
      () => failReads(site),
      () => (isDamaging ? damageSome(site) : failReads(site)),
      () => cutPower(site, { isDamaging }),
      () => nemesis[pick(random, ["crashOne", "stopOne", "fullDisk", "isolateLeader", "heal"] as const)](),
    ];
    while (loop.nowMs < untilMs) {
      // The short pauses interrupt starts and repairs.
      await loop.sleep(between(random, [0, pick(random, [100, 1_000, 4_000])]));
      await pick(random, faults)();
    }
    await Promise.all([...clients, loop.sleep(between(random, [10, 5_000]))]);
    site.trace.add("all faults end");
    nemesis.endAllFaults();
    for (const { disks } of machines) disks.readErrors = undefined;
  }

  async #useKeys(name: string, untilMs: number): Promise<void> {
    const { loop, random, machines, connection } = this.#site;
    while (loop.nowMs < untilMs) {
      const [machine, key] = [pick(random, machines), `${name}${random.below(8)}`];
      await (chance(random, 700) ? this.#ledger.write(machine, key) : this.#ledger.read(machine, key));
      if (chance(random, 10)) {
        await connection.call(machine, (member) =>
          member.kv.compact(etcdserverpb.CompactionRequest.create({ revision: BigInt(member.header().revision) })),
        );
      }
      await loop.sleep(between(random, [0, 100]));
    }
  }

  async #requireReturn(check: string): Promise<void> {
    if (!(await this.#returns())) throw new SimulationFailure(check, this.#operator.describe());
  }

  /** Whether all planned members soon have intact files, accept writes, and return the right value of each key. */
  async #returns(): Promise<boolean> {
    const { loop, machines } = this.#site;
    const sinceMs = loop.nowMs;
    const isIntact = ({ running, condition, cleanScrubsAtMs }: Machine): boolean =>
      running?.isReady() === true && condition?.state === "intact" && (cleanScrubsAtMs.at(-2) ?? 0) > sinceMs;
    while (loop.nowMs < sinceMs + returnMsMax) {
      await loop.sleep(300);
      for (const machine of machines) if (!this.#site.refusals.has(machine)) machine.switchOn();
      if ((await this.#operator.resize()) && machines.every(isIntact) && (await this.#serves())) return true;
    }
    return false;
  }

  async #serves(): Promise<boolean> {
    for (const machine of this.#site.machines) {
      if (!(await this.#ledger.write(machine, "probe"))) return false;
      const reads = await Promise.all(this.#ledger.keys.map((key) => this.#ledger.read(machine, key)));
      if (reads.includes(false)) return false;
    }
    return true;
  }

  /** Members that cannot start do not touch their data, however often they try. */
  async #checkUnchanged(): Promise<void> {
    const { loop, machines } = this.#site;
    const stuck = machines.filter(({ running }) => running === undefined);
    const before = stuck.map(digestFiles);
    await loop.sleep(10_000);
    const changed = stuck.find((machine, at) => machine.running === undefined && digestFiles(machine) !== before[at]);
    if (changed !== undefined) throw new SimulationFailure("a refused start changes nothing", changed.name);
  }
}

function digestFiles({ disks }: Machine): string {
  const digests = [...disks.files.walk("/data")].map(([path, file]) => {
    const bytes = Buffer.alloc(file.syncedBytes);
    file.read(bytes, 0);
    return `${path} ${file.size} ${crc32(bytes)}`;
  });
  return digests.sort().join();
}
