import type { HeapProfiler, Profiler as V8Profiler } from "node:inspector";
import { Session } from "node:inspector/promises";
import { promisify } from "node:util";
import { gzip } from "node:zlib";
import type { Clock } from "../../platform/base/index.ts";
import { type SampledCall, toPprof } from "./pprof.ts";

/** As Go's profiler: 100 samples per second. */
const cpuPeriodMs = 10;
/** Allocated bytes between two samples of the heap. */
const heapPeriodBytes = 1024 * 1024;

const zipped = promisify(gzip);

/** Profiles this process. The results are gzipped files for `go tool pprof`. */
export class Profiler {
  readonly #clock: Clock;
  readonly #session = new Session();
  readonly #startMs: number;
  #isProfilingCpu = false;

  private constructor(clock: Clock) {
    this.#clock = clock;
    this.#startMs = clock.wallMs();
    this.#session.connect();
  }

  /** Samples the heap from now on: only allocations that it has seen are in its profiles. */
  static async start(clock: Clock): Promise<Profiler> {
    const profiler = new Profiler(clock);
    const session = profiler.#session;
    await session.post("HeapProfiler.startSampling", { samplingInterval: heapPeriodBytes });
    await session.post("Profiler.enable");
    await session.post("Profiler.setSamplingInterval", { interval: cpuPeriodMs * 1_000 });
    return profiler;
  }

  /** Resolves after `stop`. @returns undefined if a CPU profile is already in progress */
  async cpu(stop: Promise<void>): Promise<Buffer | undefined> {
    if (this.#isProfilingCpu) return undefined;
    this.#isProfilingCpu = true;
    try {
      const startMs = this.#clock.wallMs();
      await this.#session.post("Profiler.start");
      await stop;
      const { profile } = await this.#session.post("Profiler.stop");
      return await zipped(
        toPprof(cpuTree(profile), {
          valueTypes: [
            ["samples", "count"],
            ["cpu", "nanoseconds"],
          ],
          period: ["cpu", "nanoseconds", cpuPeriodMs * 1e6],
          program: process.execPath,
          startMs,
          durationMs: (profile.endTime - profile.startTime) / 1_000,
        }),
      );
    } finally {
      this.#isProfilingCpu = false;
    }
  }

  /** Memory that is in use, by the functions that allocated it. */
  async heap(): Promise<Buffer> {
    const { profile } = await this.#session.post("HeapProfiler.getSamplingProfile");
    return zipped(
      toPprof(heapTree(profile.head), {
        valueTypes: [["inuse_space", "bytes"]],
        period: ["space", "bytes", heapPeriodBytes],
        program: process.execPath,
        startMs: this.#startMs,
        durationMs: this.#clock.wallMs() - this.#startMs,
      }),
    );
  }
}

function cpuTree({ nodes }: V8Profiler.Profile): SampledCall {
  const byId = new Map(nodes.map((node) => [node.id, node]));
  const treeOf = ({ callFrame, hitCount = 0, children = [] }: V8Profiler.ProfileNode): SampledCall => {
    // A thread that waits uses no CPU.
    const count = callFrame.functionName === "(idle)" ? 0 : hitCount;
    return {
      callFrame,
      values: [count, count * cpuPeriodMs * 1e6],
      children: children.map((id) => treeOf(byId.get(id)!)),
    };
  };
  return treeOf(nodes[0]!);
}

function heapTree({ callFrame, selfSize, children }: HeapProfiler.SamplingHeapProfileNode): SampledCall {
  return { callFrame, values: [selfSize], children: children.map(heapTree) };
}
