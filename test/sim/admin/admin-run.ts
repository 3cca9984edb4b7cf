import { asFailure } from "../cluster/failure.ts";
import type { RunOptions, RunReport } from "../cluster/simulated-cluster.ts";
import type { Program } from "./command.ts";
import { scenarios } from "./scenarios.ts";
import { Site } from "./site.ts";
import { Story } from "./story.ts";

interface AdminRunOptions extends Pick<RunOptions, "seed" | "print"> {
  /** See `Story`. */
  readonly formerProgram?: Program;
}

/** One guided command against real members, with interruptions and faults. See docs/testing/simulation.md. */
export class AdminRun {
  readonly #options: AdminRunOptions;

  constructor(options: AdminRunOptions) {
    this.#options = options;
  }

  async run(): Promise<RunReport> {
    const { seed, print, formerProgram } = this.#options;
    const site = new Site(seed, print);
    const story = new Story(site, formerProgram);
    const [name, scenario] = scenarios[seed % scenarios.length]!;
    site.count(`scenario ${name}`);
    const failure = await site
      .run(async () => {
        await scenario(story);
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
