import { type Clock, errorMessage, type Logger, type Timer } from "../../../platform/base/index.ts";
import type { PublishedChange } from "../../../store/membership/index.ts";
import type { ReadBarrier } from "../consensus/read-barrier.ts";
import type { ChangeForm, Cluster } from "./cluster.ts";
import { type ChangeProposer, formFor, proposeChange } from "./propose-change.ts";

interface RepublisherDeps {
  readonly ownId: bigint;
  readonly cluster: Pick<Cluster, "version" | "members" | "onStated">;
  readonly proposer: ChangeProposer;
  readonly barrier: Pick<ReadBarrier, "wait">;
  readonly clock: Clock;
  readonly logger: Logger;
}

/**
 * Delay between members' time slots. A member republishes a change only if the previous one has not done so by then.
 */
const slotMs = 500;

/** The forms in ascending order. A change is republished once the cluster version allows a later form. */
const forms: readonly ChangeForm[] = ["hidden", "old", "new"];

/**
 * Proposes members' attributes and the cluster version again, for upstream members that ignored the earlier entry. All
 * upstream members ignore the hidden form, and members of 3.7 do not apply the old form. See `formFor`.
 */
export class Republisher {
  readonly #deps: RepublisherDeps;
  /** The changes that are not published in the new form yet, keyed by member id. The cluster version has key 0n. */
  readonly #left = new Map<bigint, { readonly change: PublishedChange; readonly form: ChangeForm }>();
  #timer: Timer | undefined;

  constructor(deps: RepublisherDeps) {
    this.#deps = deps;
    deps.cluster.onStated((change, form) => {
      const subject = change.kind === "version" ? 0n : change.id;
      if (form === "new") this.#left.delete(subject);
      else this.#left.set(subject, { change, form });
      this.#plan();
    });
  }

  stop(): void {
    this.#left.clear();
    this.#timer?.cancel();
  }

  #plan(): void {
    const { ownId, cluster, clock } = this.#deps;
    if (this.#timer !== undefined || this.#readable().length === 0) return;
    const place = cluster.members().findIndex(({ id }) => id === ownId);
    this.#timer = clock.after(Math.max(place, 0) * slotMs, () => void this.#republish());
  }

  #readable(): readonly PublishedChange[] {
    const { version } = this.#deps.cluster;
    const due = [...this.#left.values()].filter(({ change, form }) => {
      const isTrue = change.kind !== "version" || change.version === version;
      return isTrue && forms.indexOf(formFor(change, version)) > forms.indexOf(form);
    });
    return due.map(({ change }) => change);
  }

  async #republish(): Promise<void> {
    const { barrier, cluster, proposer, logger } = this.#deps;
    try {
      // This member may be replaying old entries.
      await barrier.wait();
      for (const change of this.#readable()) {
        // A newer change may have been applied during the previous proposal, and must not be overwritten.
        if (this.#readable().includes(change)) await proposeChange(proposer, change, cluster.version);
      }
    } catch (error) {
      // There is no retry here. The next member tries in its time slot, and any later publication starts a new attempt.
      const reason = errorMessage(error);
      logger.warn("failed to republish attributes or the cluster version for upstream members", { error: reason });
    }
    this.#timer = undefined;
  }
}
