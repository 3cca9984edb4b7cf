// One member in a simulation: a disk that loses power, and a manual clock. Each incarnation of the member ends in a
// crash, and the next one begins with what the crash left.
import { createHash } from "node:crypto";
import type { Clock, Logger } from "../../src/platform/base/index.ts";
import { ManualClock } from "../../src/platform/base/testing/manual-clock.ts";
import { type CrashOptions, MemoryDisk } from "../../src/platform/base/testing/memory-disk.ts";
import { SeededRandom } from "../../src/platform/base/testing/seeded-random.ts";
import { Metrics } from "../../src/platform/host/index.ts";
import { type Member, type MemberOptions, noPeers, startMember } from "../../src/server/core/index.ts";
import { optionsInTest } from "../../src/server/core/testing/options-in-test.ts";
import { plainCredentials } from "../../src/server/core/testing/plain-credentials.ts";
import type { Backend } from "../../src/store/backend/index.ts";
import { openSimulatedBackend } from "../../src/store/backend/testing/simulated-backend.ts";

const nobody = (): void => undefined;
const silent: Logger = { debug: nobody, info: nobody, warn: nobody, error: nobody };

/** Snapshots, log segments and compactions come after a few requests. */
export const simulatedOptions: MemberOptions = optionsInTest({
  name: "sole",
  initialCluster: [{ name: "sole", peerUrls: ["http://127.0.0.1:2380"] }],
  initialClusterToken: "simulation",
  snapshotEntries: 12,
  walsKept: 1,
  stepKeys: 1,
  compactionBatchRecords: 5,
});

/** So small that a few requests fill several. */
const writeBufferBytes = 2_048;

/** The machine: the state that survives from one incarnation to the next. */
export class Machine {
  disk: MemoryDisk = new MemoryDisk();
  readonly walDir = "/data/member/wal";
  readonly random: SeededRandom;
  #storeFailure: Error | undefined;
  readonly store = {
    /** LevelDB's error for the next batch. */
    failNextWrite: (error: Error): void => {
      this.#storeFailure = error;
    },
  };

  constructor(seed: number) {
    this.random = new SeededRandom(seed);
  }

  openStore(clock: Clock, dir: string): Promise<Backend> {
    const takeFailure = (): Error | undefined => {
      const failure = this.#storeFailure;
      this.#storeFailure = undefined;
      return failure;
    };
    return openSimulatedBackend({ clock, disk: this.disk, dir, writeBufferBytes, takeFailure });
  }

  /** In the next incarnation, this disk operation fails, or the power is cut there. */
  failAt(operation: number, fate: "power-cut" | "EIO"): void {
    this.disk.configure({ onOperation: ({ number }) => (number === operation ? fate : undefined) });
  }

  /** The state for the next incarnation after the member's end: unsynced data survives at random. */
  crash(): void {
    const { random } = this;
    const ways: CrashOptions[] = [
      { unsynced: "lost" },
      { unsynced: "kept" },
      { unsynced: "torn", random },
      { unsynced: "torn", random, names: "any" },
    ];
    this.disk = this.disk.crashed(ways[random.below(ways.length)]!);
  }
}

/** Why an incarnation ended without a stop. */
export interface Death {
  readonly reason: unknown;
}

export interface Incarnation {
  readonly member: Member;
  readonly clock: ManualClock;
  /** Resolves when the member cannot continue. */
  readonly death: Promise<Death>;
  readonly isDead: boolean;
  stop(): Promise<void>;
}

/** Starts the member with the machine's state; dying during the start is a result, not an error. */
export async function startIncarnation(
  machine: Machine,
  options: Partial<MemberOptions> = {},
): Promise<Incarnation | Death> {
  const clock = new ManualClock();
  let isDead = false;
  let die: (death: Death) => void = nobody;
  const death = new Promise<Death>((resolve) => {
    die = (reason) => {
      isDead = true;
      resolve(reason);
    };
  });
  const dirs = { wal: machine.walDir, snap: "/data/member/snap", store: "/data/member/store" };
  const begin = async (): Promise<Incarnation> => {
    const world = {
      clock,
      random: new SeededRandom(machine.random.below(1 << 30)),
      disk: machine.disk,
      logger: silent,
      metrics: new Metrics(),
      openBackend: () => machine.openStore(clock, dirs.store),
      sha1: (bytes: Buffer) => createHash("sha1").update(bytes).digest(),
      credentials: plainCredentials,
      connect: noPeers,
      fatal: (reason: unknown) => die({ reason }),
    };
    const { member, ready, stop } = await startMember({ ...simulatedOptions, ...options }, world, dirs);
    await Promise.race([ready, death]);
    return {
      member,
      clock,
      death,
      get isDead() {
        return isDead;
      },
      stop,
    };
  };
  try {
    const incarnation = await Promise.race([begin(), death]);
    return isDead ? await death : incarnation;
  } catch (reason) {
    return { reason };
  }
}

/** Advances the clock until the work is done: for background work that takes time. */
export async function passTimeUntil<Result>(clock: ManualClock, work: Promise<Result>): Promise<Result> {
  let isDone = false;
  const done = (): void => {
    isDone = true;
  };
  work.then(done, done);
  while (!isDone) await clock.advance(5);
  return work;
}

/** Runs everything that does not wait for time. */
export async function settle(): Promise<void> {
  for (let turn = 0; turn < 20; turn++) await new Promise((resolve) => setImmediate(resolve));
}
