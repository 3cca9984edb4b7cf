import { type Clock, type Random, withReadRetries } from "../../../src/platform/base/index.ts";
import {
  type CrashOptions,
  type DiskOperation,
  type InjectedDiskFault,
  MemoryDisk,
} from "../../../src/platform/base/testing/memory-disk.ts";
import { openBackend } from "../../../src/store/backend/open-backend.ts";
import { simulatedEngine } from "../../../src/store/backend/testing/simulated-level.ts";
import { between, chance, pick } from "./dice.ts";
import type { Incarnation } from "./incarnation.ts";

/** The behaviour of a machine's disks. */
export interface DiskConditions {
  /** Duration of an operation that reaches the medium, and of any other one. */
  readonly syncMs: readonly [number, number];
  readonly otherMs: readonly [number, number];
  /** Room for the log, the store and snapshots; Infinity: unlimited. */
  readonly capacityBytes: number;
}

export const healthyDisk: DiskConditions = {
  syncMs: [0.5, 3],
  otherMs: [0, 0.1],
  capacityBytes: Number.POSITIVE_INFINITY,
};

/** Duration of a read of a segment. */
const readMs = [0, 5] as const;

const reachesMedium: ReadonlySet<string> = new Set(["writeDurable", "sync", "syncDirectory"]);

/** The behaviour of a machine's LevelDB. */
export interface StoreProfile {
  readonly writeBufferBytes: number;
  /** Maximum delay before its background thread starts its work. */
  readonly backgroundDelayMsMax: number;
}

/**
 * The state of a machine that survives from one incarnation to the next: a file system, for the log and for the store.
 */
export class MachineDisks {
  /** See `MemoryDiskOptions`. */
  blockBytes = 1;
  preallocatedBytesMax = Number.POSITIVE_INFINITY;
  /** Reads of matching files fail, although their bytes are intact. */
  readErrors: { readonly files: RegExp; readonly perMille: number; readonly code: string } | undefined;
  readonly #random: Random;
  readonly #profile: StoreProfile;
  readonly #beginsStoreLog: () => void;
  #files = new MemoryDisk();
  #conditions = healthyDisk;
  #incarnation: Incarnation | undefined;
  /** Operations in progress: a crash may come before or after their effect. */
  readonly #pending = new Set<(fate: InjectedDiskFault) => void>();
  #failNext = false;
  #hasBeenFull = false;

  constructor(random: Random, profile: StoreProfile, beginsStoreLog: () => void) {
    this.#beginsStoreLog = beginsStoreLog;
    this.#random = random;
    this.#profile = profile;
  }

  get files(): MemoryDisk {
    return this.#files;
  }

  get conditions(): DiskConditions {
    return this.#conditions;
  }

  /** Since the last mount. Space may return between a failed write and the exit that follows from it. */
  get hasBeenFull(): boolean {
    return this.#hasBeenFull;
  }

  setConditions(conditions: DiskConditions): void {
    this.#conditions = conditions;
    this.#configure();
  }

  /** The next sync fails with EIO. */
  failNext(): void {
    this.#failNext = true;
  }

  /** Gives the disks to a new process. */
  mount(incarnation: Incarnation, clock: Clock) {
    this.#incarnation = incarnation;
    this.#hasBeenFull = false;
    this.#configure();
    const { writeBufferBytes, backgroundDelayMsMax } = this.#profile;
    const backgroundTurn = () => incarnation.sleep(between(this.#random, [0, backgroundDelayMsMax]));
    // LevelDB does not retry its reads.
    const engine = simulatedEngine({
      disk: this.#files,
      writeBufferBytes,
      rotationBytes: writeBufferBytes / 4,
      backgroundTurn,
    });
    const disk = withReadRetries(this.#files, clock);
    const options = { disk, engine, segmentBytes: 4 * writeBufferBytes };
    return {
      disk,
      openBackend: (dir: string, waitsWith?: Clock) => openBackend({ ...options, dir, clock: waitsWith }),
    };
  }

  /** The process has exited; some of its operations in progress were executed. */
  interrupt(): void {
    for (const settle of this.#pending) if (chance(this.#random, 500)) settle("power-cut");
    this.#pending.clear();
    this.#failNext = false;
  }

  /**
   * The state after the end of the process, with its operations interrupted, for the next one. Returns what happened.
   */
  crash(kind: "process" | "machine"): string {
    const random = this.#random;
    const ways: CrashOptions[] = [
      { unsynced: "lost" },
      { unsynced: "torn", random },
      { unsynced: "torn", random, names: "any" },
    ];
    const way: CrashOptions = kind === "process" ? { unsynced: "kept" } : pick(random, ways);
    this.#files = this.#files.crashed(way);
    return "names" in way ? `${way.unsynced}, names in any order` : way.unsynced;
  }

  #configure(): void {
    const { capacityBytes } = this.#conditions;
    const { blockBytes, preallocatedBytesMax } = this;
    this.#hasBeenFull ||= capacityBytes < Number.POSITIVE_INFINITY;
    this.#files.configure({
      capacityBytes,
      blockBytes,
      preallocatedBytesMax,
      onOperation: (one) => this.#perform(one),
    });
  }

  #perform({ kind, path }: DiskOperation): Promise<InjectedDiskFault> {
    const { syncMs, otherMs } = this.#conditions;
    if (kind === "open" && path.endsWith(".log")) this.#beginsStoreLog();
    const isSegmentRead = kind === "read" && path.endsWith(".seg");
    const range = reachesMedium.has(kind) ? syncMs : isSegmentRead ? readMs : otherMs;
    return new Promise((resolve) => {
      const settle = (fate: InjectedDiskFault): void => resolve(fate);
      this.#pending.add(settle);
      this.#incarnation?.after(between(this.#random, range), () => {
        this.#pending.delete(settle);
        const fails = this.#failNext && (kind === "sync" || kind === "writeDurable");
        if (fails) this.#failNext = false;
        const errors = kind === "read" || kind === "readFile" ? this.readErrors : undefined;
        if (errors?.files.test(path) && chance(this.#random, errors.perMille)) resolve(errors.code);
        else resolve(fails ? "EIO" : undefined);
      });
    });
  }
}
