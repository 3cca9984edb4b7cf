import type { Random } from "../../../src/platform/base/index.ts";
import { describeLogDamage, findLog } from "../../../src/server/core/repair/inspect-log.ts";
import { damageFile } from "../world/damage-file.ts";
import { between, chance, pick, pickSome } from "../world/dice.ts";
import { dirs, type Machine } from "../world/machine.ts";
import type { Trace } from "../world/trace.ts";
import type { VirtualLoop } from "../world/virtual-loop.ts";
import { SimulationFailure } from "./failure.ts";

interface DamagerDeps {
  readonly loop: VirtualLoop;
  readonly random: Random;
  readonly trace: Trace;
  readonly machines: readonly Machine[];
  count(fault: string): void;
}

const repairMsMax = 90_000;

/** Damages synced files on a minority of the machines, whether their members run, start, repair or are down. */
export class DataDamager {
  readonly #deps: DamagerDeps;
  readonly #victims: readonly Machine[];

  constructor(deps: DamagerDeps) {
    this.#deps = deps;
    this.#victims = pickSome(deps.random, deps.machines, (deps.machines.length - 1) >> 1);
  }

  async run(isOver: () => boolean): Promise<void> {
    const { loop, random } = this.#deps;
    const pauseMsMax = pick(random, [1_000, 5_000, 15_000]);
    for (;;) {
      await loop.sleep(between(random, [0, pauseMsMax]));
      if (isOver()) return;
      const victim = pick(random, this.#victims);
      damageFile(victim, { ...this.#deps, sparesId: true });
      // Otherwise the scrubber would find most damage before a start does.
      if (!chance(random, 400)) continue;
      victim.crash(pick(random, ["process", "machine"] as const));
      loop.after(between(random, [10, 500]), () => victim.switchOn());
    }
  }

  /** Waits until every member has verified all its files since the last fault, and then opens a copy of its WAL. */
  async allAreRepaired(): Promise<void> {
    const { loop, machines } = this.#deps;
    const sinceMs = loop.nowMs;
    const isRepaired = ({ running, cleanScrubsAtMs }: Machine): boolean =>
      running?.isReady() === true &&
      running.member.status.dataCondition.state === "intact" &&
      cleanScrubsAtMs.filter((ms) => ms > sinceMs).length >= 2;
    while (!machines.every(isRepaired)) {
      await loop.sleep(500);
      if (loop.nowMs < sinceMs + repairMsMax) continue;
      const states = machines.map(
        ({ name, running }) => `${name}: ${JSON.stringify(running?.member.status.dataCondition)}`,
      );
      throw new SimulationFailure("every member is repaired", states.join("; "));
    }
    for (const { disks, running } of machines) {
      const [disk, { clock }] = [disks.files.crashed({ unsynced: "kept" }), running!];
      const damage = describeLogDamage(await findLog({ disk, clock, dirs }), 0);
      if (damage !== undefined) throw new SimulationFailure("every member is repaired", damage);
    }
  }
}
