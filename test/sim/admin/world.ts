import { mkdtempSync, rmSync } from "node:fs";
import { join } from "node:path";
import { SeededRandom } from "../../../src/platform/base/testing/seeded-random.ts";
import { fastDataParent } from "../../support/etcd-process.ts";
import { SimulationFailure } from "../cluster/failure.ts";
import { LogChecker } from "../cluster/log-checker.ts";
import { makePlan, type Plan } from "../cluster/plan.ts";
import { Incarnation } from "../world/incarnation.ts";
import { MachineClock } from "../world/machine-clock.ts";
import { Network } from "../world/network.ts";
import { StreamNetwork } from "../world/stream-network.ts";
import { Trace } from "../world/trace.ts";
import { VirtualLoop } from "../world/virtual-loop.ts";

/** What all machines of a run share: time, randomness, the network, and a real directory for their files. */
export class World {
  readonly loop = new VirtualLoop();
  readonly directory = mkdtempSync(join(fastDataParent, "etcd-sim-"));
  readonly random: SeededRandom;
  readonly plan: Plan;
  readonly trace: Trace;
  readonly network: Network;
  readonly streams: StreamNetwork;
  readonly counts = new Map<string, number>();
  /** The clock of the operator and the clients. */
  readonly clock: MachineClock;
  /** By member ID. */
  readonly clusterIds = new Map<bigint, bigint>();
  readonly #logs = new Map<bigint, LogChecker>();
  #error: unknown;

  constructor(seed: number, print?: (line: string) => void) {
    const { loop, count } = this;
    const random = new SeededRandom(seed);
    this.random = random;
    this.plan = { ...makePlan(random), corruptCheckMs: 0, valueBytesMin: 0, pageCacheBytesMax: 1 << 30 };
    this.trace = new Trace(() => loop.nowMs, print);
    this.streams = new StreamNetwork(loop, random);
    this.clock = this.startProcess().clock;
    this.network = new Network({
      ...{ loop, random, count, encodes: false },
      // Raft messages would crowd out the lines about commands.
      trace: new Trace(() => loop.nowMs),
      observe: (message) => {
        const clusterId = this.clusterIds.get(message.from);
        if (clusterId === undefined) return;
        Promise.try(() => this.#logs.getOrInsertComputed(clusterId, () => new LogChecker()).observe(message)).catch(
          this.fail,
        );
      },
    });
  }

  readonly count = (what: string): void => void this.counts.set(what, (this.counts.get(what) ?? 0) + 1);

  readonly fail = (error: unknown): void => {
    this.#error ??= error;
  };

  check(holds: boolean, rule: string, detail: string): void {
    if (!holds) this.fail(new SimulationFailure(rule, detail));
  }

  /** Runs until the story ends, and removes the machines' directories. @throws the first failure */
  async run<T>(story: () => Promise<T>): Promise<T> {
    let end: { readonly result: T } | undefined;
    process.on("unhandledRejection", this.fail);
    story().then((result) => (end = { result }), this.fail);
    await this.loop.runUntil(() => end !== undefined || this.#error !== undefined).catch(this.fail);
    process.off("unhandledRejection", this.fail);
    rmSync(this.directory, { recursive: true, force: true });
    if (this.#error !== undefined) throw this.#error;
    return end!.result;
  }

  /** A recovery rewrites the end of the log. */
  forgetLogs(): void {
    this.#logs.clear();
  }

  /** @returns whether the condition held in time */
  async until(holds: () => boolean, timeoutMs = 60_000): Promise<boolean> {
    for (const endMs = this.loop.nowMs + timeoutMs; !holds(); await this.loop.sleep(50)) {
      if (this.loop.nowMs > endMs) return false;
    }
    return true;
  }

  /** Replaces what differs between runs with the same seed: the directory, and random machine IDs. */
  mask(text: string): string {
    return text.replaceAll(this.directory, "").replace(/\b(\w+)\/[\da-f]{16}\b/g, "$1/ID");
  }

  startProcess() {
    const { loop, random } = this;
    const incarnation = new Incarnation(loop);
    const faults = { rate: 1, wallOffsetMs: 0, sliceGapMsMax: 0, preemptionsPerMille: 0 };
    return {
      incarnation,
      clock: new MachineClock({ loop, incarnation, random }, faults),
      fraction: () => random.below(1 << 30) / (1 << 30),
      dial: (url: string) => this.streams.dial(incarnation, url),
      onInternalError: (error: unknown) => void (incarnation.isOver || this.fail(error)),
    };
  }
}
