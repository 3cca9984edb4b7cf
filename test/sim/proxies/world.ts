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
import { type FaultClass, type Load, makeProxyPlan, type ProxyPlan } from "./plan.ts";

// Without Node's pool, small buffers are in V8's heap. `Buffer.copy` moves them out, and Node 26.15 aborts if that
// causes a garbage collection within a fast API call.
setFlagsFromString("--no-turbo-fast-api-calls");

export type Process = ReturnType<World["startProcess"]>;

/** Besides the faults: a member has ended the streams that require a leader, or has started and lost its tokens. */
type Incident = FaultClass | "leader loss" | "member start";

/** For this long after an incident, timeouts may still expire because of it. */
const aftermathMs = 8_000;
const serviceMsMax = 5_000;
/** A probe gets time for the large requests before it, so only the liveness check finds that their member is silent. */
const behindLargeWritesMsMax = 7_000;
/** A write that is lost with its leader may wait for the request timeout of 7 s, as in upstream, before a retry. */
const lostWriteMsMax = 8_000;

/** What all parts of a run share: time, randomness, connections, and the record of what may excuse an error. */
export class World {
  readonly loop = new VirtualLoop();
  readonly random: SeededRandom;
  readonly plan: ProxyPlan;
  readonly trace: Trace;
  readonly streams: StreamNetwork;
  readonly counts = new Map<string, number>();
  /** When each kind of incident has last ended; Infinity while one lasts. */
  readonly incidents = new Map<Incident, number>();
  /** Since when a quorum without faults has had a leader, and no further fault has begun. */
  healthySinceMs = 0;
  /** When the cluster last had no leader with a quorum. */
  leaderlessMs = 0;
  /** Clients do not write meanwhile. */
  isIdle = false;
  error: unknown;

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
    process.on("unhandledRejection", this.fail);
    story().then(() => (isDone = true), this.fail);
    await this.loop.runUntil(() => isDone || this.error !== undefined).catch(this.fail);
    Buffer.poolSize = poolSize;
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

  note(incident: Incident): void {
    this.incidents.set(incident, Math.max(this.loop.nowMs, this.incidents.get(incident) ?? 0));
  }

  /** Whether one of these incidents can have had an effect at `sinceMs` or later. */
  had(incidents: readonly Incident[], sinceMs = this.loop.nowMs): boolean {
    return incidents.some((incident) => (this.incidents.get(incident) ?? -Infinity) + aftermathMs > sinceMs);
  }

  /** Whether something that has been due since this time is late, although the cluster could have served it. */
  isOverdue(sinceMs: number): boolean {
    const limitMs = this.has("large values") && this.had(["member"]) ? behindLargeWritesMsMax : serviceMsMax;
    return this.loop.nowMs - Math.max(sinceMs, this.healthySinceMs) > limitMs;
  }

  async requireService<T>(what: string, work: Promise<T>, { isWrite = false } = {}): Promise<T> {
    const sinceMs = this.loop.nowMs;
    const poll = (): void => {
      const mayBeLost = isWrite && this.leaderlessMs > sinceMs && this.loop.nowMs < this.leaderlessMs + lostWriteMsMax;
      const isInTime = mayBeLost || !this.isOverdue(sinceMs);
      this.check(isInTime, "service within 5 s", `${what} has waited since ${sinceMs.toFixed()}`);
      timer = this.loop.after(100, poll);
    };
    let timer = this.loop.after(serviceMsMax, poll);
    return work.finally(() => timer.cancel());
  }

  createLogger(name: string): Logger {
    const log = (text: string, fields: LogFields = {}): void => this.trace.add(`${name}: ${text} ${inLine(fields)}`);
    const debug = (text: string, fields: LogFields = {}): void => {
      log(text, fields);
      this.count(fields.reason === undefined ? text : `${text}: ${fields.reason}`);
    };
    return { debug, info: log, warn: log, error: log };
  }

  /** A process that sheds load may fail any call. */
  createBudget(clock: MachineClock, bytesMax: number): MemoryBudget {
    const onShed = (action: string): void => {
      this.count(action);
      this.note("outage");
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
