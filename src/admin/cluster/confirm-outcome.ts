// A command does not trust its own steps. It succeeds only if it observes what its plan has promised.

import { errorMessage } from "../../platform/base/index.ts";
import { AdminError } from "../error.ts";
import { pollUntil } from "../poll.ts";
import type { Task } from "./steps.ts";

/** Members may report a change late, or be in an election. */
const settleMs = 30_000;

/**
 * Call this after the task's steps and its `cleanUp`.
 * @param plan - Observes and plans, as it did for the task.
 * @throws {AdminError} with what is missing, or with the reason why that cannot be observed
 */
export async function confirmOutcome(task: Task, plan: () => Promise<Task>): Promise<void> {
  if (task.steps.length === 0) return;
  const { listUnmet = () => plan().then(listLeft) } = task;
  const poll = async (): Promise<true> => {
    // An `AdminError` would end the wait.
    const unmet = await listUnmet().catch((cause: unknown) => [errorMessage(cause)]);
    if (unmet.length > 0) throw new Error(unmet.join("; "));
    return true;
  };
  await pollUntil({ what: "the planned result", timeoutMs: settleMs, poll }).catch((cause: Error) => {
    throw new AdminError(`all steps have run, but ${cause.message}`, { cause });
  });
}

/** The steps that a new plan should not have. */
export function listLeft({ steps }: Pick<Task, "steps">): string[] {
  return steps.filter(({ recurs }) => !recurs).map(({ text }) => `still to do: ${text}`);
}
