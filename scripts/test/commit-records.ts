// The results of a commit's checks are kept in dist/checks/<commit>. Each seed of the full tier has a directory there,
// and all explorations share one.
import { join } from "node:path";
import { findCommit, formatCommit } from "../build/commit.ts";
import { StepRecords } from "./step-records.ts";

/** It differs from the gate's seed, so that the two tiers test different cases. */
export const fullTierSeed = "641230";

export const explorationSteps = ["mutants", "seeds", "robustness", "soak", "simulations"] as const;

export class CommitRecords {
  readonly label: string;
  /** Only a clean clone keeps its results, because no commit describes any other tree. */
  readonly isKept: boolean;
  readonly directory: string;
  readonly #root: string;

  /** @param scratch a temporary directory for results that are not kept */
  constructor(root: string, scratch: string) {
    const commit = findCommit(root);
    this.#root = root;
    this.label = formatCommit(commit);
    this.isKept = commit?.changes?.length === 0;
    this.directory = this.isKept ? join(root, "dist/checks", this.label) : join(scratch, "records");
  }

  openFullTier(seed: string | number): StepRecords {
    return new StepRecords(join(this.directory, `seed-${seed}`));
  }

  openExploration(): StepRecords {
    return new StepRecords(join(this.directory, "exploration"));
  }

  /** Whether the sources are still those that the records are about. */
  readonly isUnchanged = (): boolean => !this.isKept || formatCommit(findCommit(this.#root)) === this.label;

  describe(): string {
    return this.isKept ? `results are kept in ${this.directory}` : "only a clean clone keeps its results";
  }
}
