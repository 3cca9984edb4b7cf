import { addLearner, findByPeerUrl, promoteLearner, removeUnstarted } from "../add-member.ts";
import { deleteCopies } from "../machine-certificates.ts";
import type { Step } from "../steps.ts";
import type { Context } from "./context.ts";

/** Adds a learner, and promotes it while the operator sets up its machine. */
export interface AddMember {
  readonly kind: "add-member";
  readonly name: string;
  readonly address: string;
  readonly peerUrl: string;
  /** Instructions for the operator to follow on the new machine. */
  readonly advice: readonly string[];
  /** The path of the machine's join file, if that has private keys. */
  readonly keyFile?: string | undefined;
}

/** The first half of `AddMember`, for a command that does not wait for the machine. */
export interface AddLearner extends Omit<AddMember, "kind"> {
  readonly kind: "add-learner";
}

export function addMemberStep(
  { name, address, peerUrl, advice, keyFile }: AddMember,
  { access, options }: Context,
): Step {
  return {
    text: `add ${name} (${address}) as a learner, and promote it when it has caught up`,
    async run(reporter) {
      const id = await addLearner(access, peerUrl);
      const isStarted = (await findByPeerUrl(access, peerUrl))?.status !== undefined;
      if (!isStarted) for (const line of advice) reporter.info(line);
      await promoteLearner(access, id, {
        timeoutMs: options.waitMs,
        onStarted: () => deleteCopies(options, { name, keyFile }),
      });
      await access.waitUntilHealthy(options.waitMs);
      return `${name} is a voting member`;
    },
    undo: () => removeUnstarted(access, peerUrl, name),
  };
}

export function addLearnerStep({ name, address, peerUrl, advice }: AddLearner, { access }: Context): Step {
  return {
    text: `add ${name} (${address}) as a learner`,
    async run(reporter) {
      await addLearner(access, peerUrl);
      for (const line of advice) reporter.info(line);
      return "then run this command without --no-wait, to promote it";
    },
  };
}
