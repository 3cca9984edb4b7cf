import type { Random } from "../../../src/platform/base/index.ts";
import { newestSnapshot, openWal, SnapshotFiles } from "../../../src/store/wal/index.ts";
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

const kinds = {
  WAL: /\.wal$/,
  snapshot: /\.snap$/,
  segment: /\/store\/.*\.seg$/,
  "LevelDB file": /\/store\/.*(\.ldb|\.log|MANIFEST-\d+|CURRENT|IN-USE)$/,
};

/** Zeros at the end of a WAL cannot be told from a write that a power failure has prevented. */
const waysForWal = ["bit flipped", "sector overwritten"] as const;
const ways = [...waysForWal, "sector zeroed", "file truncated"] as const;
const sectorBytes = 512;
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
      victim.isDamaged = true;
      this.#damage(victim);
      // Otherwise the scrubber would find most damage before a start does.
      if (!chance(random, 400)) continue;
      victim.crash(pick(random, ["process", "machine"] as const));
      loop.after(between(random, [10, 500]), () => victim.switchOn());
    }
  }

  #damage({ name, disks }: Machine): void {
    const { random, trace, count } = this.#deps;
    const [kind, pattern] = pick(random, Object.entries(kinds));
    const files = [...disks.files.walk("/data")].filter(([path, file]) => pattern.test(path) && file.syncedBytes > 0);
    // Only here is the store outside the member's directory, which a repair needs for its record.
    if (files.length === 0 || disks.files.walk(dirs.wal).next().done) return;
    const [path, file] = pick(random, files);
    const { syncedBytes } = file;
    // The last records of a WAL hold the latest vote and the entries that few members have.
    const at = syncedBytes - 1 - random.below(chance(random, 300) ? Math.min(syncedBytes, 200) : syncedBytes);
    // A member cannot be repaired without its ID, which is in the first sector, and in a backend that may be damaged.
    if (kind === "WAL" && at < sectorBytes) return;
    const way = pick(random, kind === "WAL" ? waysForWal : ways);
    const sector = at - (at % sectorBytes);
    const length = Math.min(sectorBytes, syncedBytes - sector);
    const byte = Buffer.alloc(1);
    file.read(byte, at);
    if (way === "bit flipped") file.damage(Buffer.of(byte[0]! ^ (1 << random.below(8))), at);
    else if (way === "file truncated") file.loseFrom(at);
    else file.damage(way === "sector zeroed" ? Buffer.alloc(length) : random.bytes(length), sector);
    count(`damaged ${kind}: ${way}`);
    trace.add(`fault: ${way} at ${at} of ${syncedBytes} in ${path} of ${name}`);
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
      const place = { dir: dirs.wal, clock };
      const snapshot = await newestSnapshot(disk, new SnapshotFiles(disk, { dir: dirs.snap, clock }), place);
      await openWal(disk, { ...place, start: snapshot?.metadata ?? { index: 0, term: 0 }, syncedIndex: 0 });
    }
  }
}
