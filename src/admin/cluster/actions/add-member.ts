import type { AdminError } from "../../error.ts";
import { addLearner, findByPeerUrl, promoteLearner, removeUnstarted } from "../add-member.ts";
import { formatPeerUrl, type JoinFile } from "../join-file.ts";
import { deleteCopies } from "../machine-certificates.ts";
import type { Step } from "../steps.ts";
import type { Context } from "./context.ts";

/** Adds a learner, and promotes it while the operator sets up its machine. */
export interface AddMember {
  readonly kind: "add-member";
  readonly name: string;
  readonly address: string;
  readonly peerUrl: string;
  /** Instructions for the operator, for a machine that gets no join file. */
  readonly advice?: readonly string[];
}

export function toNewMember(file: JoinFile): Omit<AddMember, "kind"> {
  return { name: file.name, address: file.address, peerUrl: formatPeerUrl(file) };
}

/** The first half of `AddMember`, for a command that does not wait for the machine. */
export interface AddLearner extends Omit<AddMember, "kind"> {
  readonly kind: "add-learner";
}

export function addMemberStep(
  { name, address, peerUrl, advice }: AddMember,
  { access, machines, options }: Context,
): Step {
  let mayBeStarting = false;
  return {
    text: `add ${name} (${address}) as a learner, and promote it when it has caught up`,
    async run(reporter) {
      const id = await addLearner(access, peerUrl);
      const isStarted = (await findByPeerUrl(access, peerUrl))?.status !== undefined;
      if (!isStarted && advice === undefined) {
        await machines.deliver({ name, address }, reporter).catch((error: AdminError) => {
          // A command goes on after its connection has broken. Its member would be removed while it gets its data.
          mayBeStarting = error.kind === "unreachable";
          throw error;
        });
        mayBeStarting = machines.hasSsh;
      }
      if (!isStarted) for (const line of advice ?? []) reporter.info(line);
      await promoteLearner(access, id, {
        timeoutMs: options.waitMs,
        onStarted: () => deleteCopies(options, { name, keyFile: machines.pathOf({ name }) }),
      });
      await access.waitUntilHealthy(options.waitMs);
      return `${name} is a voting member`;
    },
    undo: async () => (mayBeStarting ? undefined : removeUnstarted(access, peerUrl, name)),
  };
}

export function addLearnerStep({ name, address, peerUrl }: AddLearner, { access, machines }: Context): Step {
  return {
    text: `add ${name} (${address}) as a learner`,
    async run(reporter) {
      await addLearner(access, peerUrl);
      await machines.deliver({ name, address }, reporter);
      return "then run this command without --no-wait, to promote it";
    },
  };
}
