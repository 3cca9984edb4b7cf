import { Server } from "node:http";
import { mock } from "node:test";
import { setFlagsFromString } from "node:v8";
import { type LogFields, type Logger, MemoryBudget } from "../../../src/platform/base/index.ts";
import { SeededRandom } from "../../../src/platform/base/testing/seeded-random.ts";
import { SimulationFailure } from "../cluster/failure.ts";
import { between } from "../world/dice.ts";
import { Incarnation } from "../world/incarnation.ts";
import { inLine } from "../world/machine.ts";
import { MachineClock } from "../world/machine-clock.ts";
import { StreamNetwork } from "../world/stream-network.ts";
import { Trace } from "../world/trace.ts";
import { VirtualLoop } from "../world/virtual-loop.ts";
import { type Cause, type Exception, exceptions, faultCauses } from "./exceptions.ts";
import { type Load, makeProxyPlan, type ProxyPlan } from "./plan.ts";

// Without Node's pool, small buffers are in V8's heap. `Buffer.copy` moves them out, and Node 26.15 aborts if that
// causes a garbage collection within a fast API call.
setFlagsFromString("--no-turbo-fast-api-calls");

export type Process = ReturnType<World["startProcess"]>;

/** The one deadline for calls, events and responses. It applies while the run is calm. */
const serviceMsMax = 5_000;
/** It exceeds the longest timeout of a request, which is 9 s. */
const settleMs = 12_000;

/** What all parts of a run share: time, randomness, connections, and the recorded causes of exceptions. */
export class World {
  readonly loop = new VirtualLoop();
  readonly random: SeededRandom;
  readonly plan: ProxyPlan;
  readonly trace: Trace;
  readonly streams: StreamNetwork;
  readonly counts = new Map<string, number>();
  /** Clients do not write meanwhile. */
  isIdle = false;
  /** The faults are over, and all clients read, so that they learn of the errors before the calm phase. */
  isSettling = false;
  error: unknown;
  readonly #causes = new Set<Cause>();
  #calmSinceMs = 0;

  constructor(seed: number, options: { print?: (line: string) => void; plan?: Partial<ProxyPlan> } = {}) {
    this.random = new SeededRandom(seed);
    this.plan = { ...makeProxyPlan(this.random), ...options.plan };
    this.trace = new Trace(() => this.loop.nowMs, options.print);
    this.streams = new StreamNetwork(this.loop, this.random);
  }

  readonly count = (what: string): void => void this.counts.set(what, (this.counts.get(what) ?? 0) + 1);

  readonly fail = (error: unknown): void => {
    this.error ??= error;
  };

  /** Runs until the story ends or a check fails. */
  async run(story: () => Promise<void>): Promise<void> {
    let isDone = false;
    // A proxy counts the buffers behind its queued responses. With Node's pool, these would depend on earlier runs.
    const { poolSize } = Buffer;
    Buffer.poolSize = 0;
    // Each HTTP/1.1 server emits "listening" and starts a real timer, which would keep the whole run in memory.
    const { mock: emitted } = mock.method(Server.prototype, "emit");
    process.on("unhandledRejection", this.fail);
    story().then(() => (isDone = true), this.fail);
    await this.loop.runUntil(() => isDone || this.error !== undefined).catch(this.fail);
    Buffer.poolSize = poolSize;
    for (const call of emitted.calls) (call.this as Server).close();
    emitted.resetCalls();
    emitted.restore();
    process.off("unhandledRejection", this.fail);
  }

  check(holds: boolean, rule: string, detail: string): void {
    if (!holds) this.fail(new SimulationFailure(rule, `at ${this.loop.nowMs.toFixed()}: ${detail}`));
  }

  has(...loads: Load[]): boolean {
    return loads.every((load) => this.plan.loads.includes(load));
  }

  pause(minMs: number, maxMs: number): Promise<void> {
    return this.loop.sleep(between(this.random, [minMs, maxMs]));
  }

  async until(holds: () => boolean): Promise<void> {
    while (!holds()) await this.loop.sleep(50);
  }

  record(cause: Cause): void {
    this.#causes.add(cause);
  }

  /** Whether the exception covers what has just happened. Every use is counted. */
  allows(exception: Exception, applies = true): boolean {
    const isAllowed = applies && exceptions[exception].some((cause) => this.#causes.has(cause));
    if (isAllowed) this.count(`exception: ${exception}`);
    return isAllowed;
  }

  get isCalm(): boolean {
    return !faultCauses.some((cause) => this.#causes.has(cause));
  }

  /** Waits once for the timeouts that the faults have started. After that, they excuse nothing. */
  async settle(): Promise<void> {
    this.isSettling = true;
    await this.loop.sleep(settleMs);
    this.trace.add("the calm phase begins");
    for (const cause of [...faultCauses, "leader loss"] as const) this.#causes.delete(cause);
    this.#calmSinceMs = this.loop.nowMs;
    this.isSettling = false;
  }

  isOverdue(sinceMs: number): boolean {
    return this.isCalm && this.loop.nowMs - Math.max(sinceMs, this.#calmSinceMs) > serviceMsMax;
  }

  async requireService<T>(what: string, work: Promise<T>): Promise<T> {
    const sinceMs = this.loop.nowMs;
    const poll = (): void => {
      this.check(!this.isOverdue(sinceMs), "service within 5 s", `${what} has waited since ${sinceMs.toFixed()}`);
      timer = this.loop.after(100, poll);
    };
    let timer = this.loop.after(serviceMsMax, poll);
    return work.finally(() => timer.cancel());
  }

  createLogger(name: string): Logger {
    const log = (text: string, fields: LogFields = {}): void => this.trace.add(`${name}: ${text} ${inLine(fields)}`);
    const debug = (text: string, fields: LogFields = {}): void => {
      log(text, fields);
      if (fields.reason === "slow client") this.record("slow client moved");
      this.count(fields.reason === undefined ? text : `${text}: ${fields.reason}`);
    };
    return { debug, info: log, warn: log, error: log };
  }

  createBudget(clock: MachineClock, bytesMax: number): MemoryBudget {
    const onShed = (action: string): void => {
      this.count(action);
      this.record("memory shed");
    };
    return new MemoryBudget({ bytesMax, clock, onShed });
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
