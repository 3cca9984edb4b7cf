import { asFailure } from "../cluster/failure.ts";
import type { RunOptions, RunReport } from "../cluster/simulated-cluster.ts";
import { pinnedScenarios, scenarios } from "./scenarios.ts";
import { Site } from "./site.ts";
import { Story } from "./story.ts";

interface AdminRunOptions extends Pick<RunOptions, "seed" | "print"> {
  /** By default, the seed selects it. */
  readonly scenario?: string | undefined;
}

/** One guided command against real members, with interruptions and faults. See docs/internals/testing/simulation.md. */
export class AdminRun {
  readonly #options: AdminRunOptions;

  constructor(options: AdminRunOptions) {
    this.#options = options;
  }

  async run(): Promise<RunReport> {
    const { seed, print } = this.#options;
    const names = Object.keys(scenarios);
    const { scenario: name = names[seed % names.length]! } = this.#options;
    const all = { ...scenarios, ...pinnedScenarios };
    if (!Object.hasOwn(all, name))
      throw new Error(`Cannot find the scenario ${name}: expected one of ${Object.keys(all).join(", ")}`);
    const site = new Site(seed, print);
    const story = new Story(site);
    site.count(`scenario ${name}`);
    const failure = await site
      .run(async () => {
        await all[name]!(story);
        await story.checkEnd();
      })
      .then(() => undefined, asFailure);
    const { loop, trace, counts } = site;
    return {
      ...{ seed, failure, faults: counts, plan: { name, isSecure: story.isSecure, ...story.faults.mix } },
      ...{ simulatedMs: loop.nowMs, events: loop.events, operations: story.ledger.operations, revisions: 0, terms: 0 },
      ...{ traceDigest: trace.digest(), traceTail: trace.tail() },
    };
  }
}
