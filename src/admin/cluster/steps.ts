// A cluster operation is planned as a list of steps, which run in order and are rolled back on failure.

import { errorMessage } from "../../platform/base/index.ts";
import { DependentUnits } from "../dependent-units.ts";
import { runAsChange } from "../durable-changes.ts";
import { AdminError } from "../error.ts";
import type { Reporter } from "../reporter.ts";

export interface Step {
  /** An imperative sentence without its full stop: "restart m2 (10.0.0.2)". */
  readonly text: string;
  /** The unit on this machine that the step may stop or restart. The plan names the units that depend on it. */
  readonly stops?: string | undefined;
  /** A new plan has this step although it has succeeded, because it only checks, or leaves the rest to the operator. */
  readonly recurs?: boolean;
  /**
   * @param reporter - For instructions to the operator, and warnings.
   * @returns an optional line that describes the result
   */
  run(reporter: Reporter): Promise<string | undefined>;
  /** Rolls the step back after it or a later step failed. */
  undo?(reporter: Reporter): Promise<string | undefined>;
}

/** A planned operation. Planning changes nothing, so the operator can review the steps before `runTask` runs them. */
export interface Task {
  /** A summary, such as "Restart 3 of 3 members of cluster 1a2b, one at a time". */
  readonly title: string;
  /** What the operator should know before confirming. */
  readonly notes: readonly string[];
  /** Empty if the desired state is already reached. The title then describes that state. */
  readonly steps: readonly Step[];
  /** Further fields for the JSON output. */
  readonly details?: object;
  /**
   * Observes the result of the steps, and describes what differs from the plan. By default, the command plans again,
   * and no step may be left. That does not suit a plan that always has steps, or whose subject depends on the time.
   */
  listUnmet?(): Promise<readonly string[]>;
  /** Checks the result, also if there are no steps. A failure rolls nothing back. @throws {AdminError} */
  verify?(): Promise<void>;
  /** Runs after all steps have succeeded, to remove the state that an interrupted run resumes from. */
  cleanUp?(): Promise<void>;
}

/** The task's own notes, and those about other units that its steps stop. */
export async function listNotes({ notes, steps }: Task): Promise<string[]> {
  const units = [...new Set(steps.flatMap(({ stops }) => stops ?? []))];
  return [...notes, ...(await Promise.all(units.map((unit) => new DependentUnits(unit).describe()))).flat()];
}

/** @throws {AdminError} naming the failed step, after rolling back the earlier steps as far as possible */
export async function runTask(task: Task, reporter: Reporter): Promise<void> {
  await runSteps(task.steps, { reporter });
  await task.cleanUp?.();
  await task.verify?.();
  reporter.info("Done");
}

/** @param isNested - Whether another step runs these, so that they are not numbered. @throws like `runTask` */
export async function runSteps(
  steps: readonly Step[],
  { reporter, isNested = false }: { readonly reporter: Reporter; readonly isNested?: boolean },
): Promise<void> {
  const indented: Reporter = { info: (line) => reporter.info(`      ${line}`), warn: (line) => reporter.warn(line) };
  const details = isNested ? reporter : indented;
  for (const [at, step] of steps.entries()) {
    if (!isNested) reporter.info(`[${at + 1}/${steps.length}] ${step.text}`);
    try {
      const isLast = at === steps.length - 1;
      const result = await (isLast ? step.run(details) : runAsChange(step.text, () => step.run(details)));
      if (result !== undefined) details.info(result);
    } catch (error) {
      await rollBack(steps.slice(0, at + 1), details);
      throw stepError(step, error);
    }
  }
}

async function rollBack(done: readonly Step[], reporter: Reporter): Promise<void> {
  for (const { text, undo } of done.toReversed()) {
    if (undo === undefined) continue;
    try {
      const result = await undo(reporter);
      if (result !== undefined) reporter.warn(`Rolled back: ${result}`);
    } catch (error) {
      reporter.warn(`Cannot roll back "${text}": ${errorMessage(error)}`);
    }
  }
}

function stepError({ text }: Step, error: unknown): unknown {
  if (!(error instanceof Error)) return error;
  const kind = error instanceof AdminError ? error.kind : "failed";
  return new AdminError(`cannot ${text}: ${error.message}`, { kind, cause: error });
}
