// One client program at a member and through each proxy. See docs/internals/testing/simulation.md.
import { SeededRandom } from "../../../src/platform/base/testing/seeded-random.ts";
import { asFailure } from "../cluster/failure.ts";
import type { RunOptions, RunReport } from "../cluster/simulated-cluster.ts";
import { compareRuns } from "./compare.ts";
import { drawProgram } from "./program.ts";
import { RouteRun } from "./route-run.ts";

/** A long run that misses one of these has stopped testing it. */
export const rareStates: readonly string[] = [
  "a watch stream stays on its shared feed",
  "exception: A resumed watch is compacted",
  "exception: A resumed watch is rejected",
  "exception: A stream ends inside a response",
  "moved a watch stream: changed watches",
  "moved a watch stream: identical watches",
  "moved a watch stream: slow client",
  "observer ended",
  "watch compacted",
  "watch ended by a revert",
];

export class ForwardingRun {
  readonly #options: RunOptions;

  constructor(options: RunOptions) {
    this.#options = options;
  }

  async run(): Promise<RunReport> {
    const program = drawProgram(new SeededRandom(this.#options.seed));
    const runs: RouteRun[] = [];
    for (const route of ["direct", "reverse", "grpc"] as const) {
      const run = new RouteRun(route, program, this.#options);
      runs.push(run);
      await run.run();
      if (run.world.error === undefined && route !== "direct") compareRuns(program, runs[0]!, run);
      if (run.world.error !== undefined) break;
    }
    const { world, cluster } = runs.at(-1)!;
    const faults = new Map<string, number>();
    for (const [what, count] of runs.slice(1).flatMap((run) => [...run.world.counts]))
      faults.set(what, (faults.get(what) ?? 0) + count);
    return {
      ...{ seed: this.#options.seed, faults, revisions: cluster.revision, terms: 0 },
      plan: { route: runs.at(-1)!.route, features: [...program.features] },
      simulatedMs: runs.reduce((sum, run) => sum + run.world.loop.nowMs, 0),
      events: runs.reduce((sum, run) => sum + run.world.loop.events, 0),
      operations: program.clients.reduce((sum, { requests }) => sum + requests.length, 0),
      traceDigest: world.trace.digest(),
      failure: world.error === undefined ? undefined : asFailure(world.error),
      traceTail: world.trace.tail(),
    };
  }
}
