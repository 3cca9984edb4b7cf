import type { Clock, Logger, Timer } from "../../base/index.ts";
import type { StatedChange } from "../../membership/index.ts";
import type { Cluster } from "./cluster.ts";
import { type ChangeProposer, isInNewForm, proposeChange } from "./propose-change.ts";

interface RestatingModules {
  readonly ownId: bigint;
  readonly cluster: Pick<Cluster, "version" | "members" | "onStated">;
  readonly proposer: ChangeProposer;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Delay between members' turns. A member republishes a change only if the previous one has not done so by then. */
const turnMs = 500;

/**
 * Members up to 3.5 publish their attributes and the cluster's version in a form that members of 3.7 ignore, and this member uses that form
 * while there may be members of 3.4. Once all members can read the new form, the changes are republished in it.
 */
export class Restating {
  readonly #modules: RestatingModules;
  /** Changes published only in the old form: by member, and the version under 0. */
  readonly #left = new Map<bigint, StatedChange>();
  #turn: Timer | undefined;

  constructor(modules: RestatingModules) {
    this.#modules = modules;
    modules.cluster.onStated((change, form) => {
      const subject = change.kind === "version" ? 0n : change.id;
      if (form === "old") this.#left.set(subject, change);
      else this.#left.delete(subject);
      this.#plan();
    });
  }

  stop(): void {
    this.#left.clear();
    this.#turn?.cancel();
  }

  #plan(): void {
    const { ownId, cluster, clock } = this.#modules;
    if (this.#turn !== undefined || this.#readable().length === 0) return;
    const place = cluster.members().findIndex(({ id }) => id === ownId);
    this.#turn = clock.after(Math.max(place, 0) * turnMs, () => void this.#restate());
  }

  #readable(): readonly StatedChange[] {
    const { version } = this.#modules.cluster;
    return [...this.#left.values()].filter((change) => {
      const isTrue = change.kind !== "version" || change.version === version;
      return isTrue && isInNewForm(change, version);
    });
  }

  async #restate(): Promise<void> {
    const { cluster, proposer, logger } = this.#modules;
    for (const change of this.#readable()) {
      try {
        await proposeChange(proposer, change, cluster.version);
      } catch (error) {
        // The next member tries too, and the next publication is another opportunity.
        const reason = error instanceof Error ? error.message : String(error);
        logger.warn("failed to republish attributes or the cluster version for 3.7 members", {
          error: reason,
        });
        break;
      }
    }
    this.#turn = undefined;
  }
}
