// The flow of every cluster command: print the plan, ask for confirmation, and run the steps in order.
import {
  badArguments,
  CliError,
  type CliInvocation,
  type CliIo,
  exitCodes,
  QuietExit,
} from "../../platform/cli/index.ts";
import { changedBy } from "../durable-changes.ts";
import { ask, oneOf } from "../init/plan.ts";

export interface Step {
  /** An imperative sentence without its full stop: "restart m2 (10.0.0.2)". */
  readonly text: string;
  /** @returns an optional line that describes the result */
  run(): Promise<string | undefined>;
  /** Rolls the step back after it or a later step failed. */
  undo?(): Promise<string | undefined>;
}

interface Task {
  /** "Restart the 3 members of cluster 1a2b, one after the other" */
  readonly title: string;
  /** Shown before the confirmation prompt. */
  readonly notes: readonly string[];
  readonly steps: readonly Step[];
}

/** @throws {CliError} naming the failed step, after rolling back the earlier steps as far as possible */
export async function carryOut({ flags, io }: CliInvocation, task: Task): Promise<void> {
  const { notes, steps, title } = task;
  const say = (line: string) => io.stdout.write(`${line}\n`);
  say(`${title}:`);
  for (const [at, { text }] of steps.entries()) say(`  ${at + 1}. ${text}`);
  for (const note of notes) say(`Note: ${note}`);
  if (flags.bool("dry-run")) return;
  if (!flags.bool("yes")) await confirm(io);
  for (const [at, step] of steps.entries()) {
    say(`[${at + 1}/${steps.length}] ${step.text}`);
    try {
      const isLast = at === steps.length - 1;
      const result = await (isLast ? step.run() : changedBy(step.text, () => step.run()));
      if (result !== undefined) say(`      ${result}`);
    } catch (error) {
      await takeBack(steps.slice(0, at + 1), io);
      throw failureOf(step, error);
    }
  }
  say("Done");
}

async function confirm(io: CliIo): Promise<void> {
  if (!io.stdin.isTerminal) {
    throw badArguments("without a terminal --yes is needed to go on, or --dry-run to only look");
  }
  const response = await ask(io, { text: "Go on? yes or no", check: oneOf("yes", "no") });
  if (response === "yes") return;
  io.stdout.write("Nothing was changed\n");
  throw new QuietExit(exitCodes.error);
}

async function takeBack(done: readonly Step[], { stderr }: CliIo): Promise<void> {
  for (const { text, undo } of done.toReversed()) {
    if (undo === undefined) continue;
    try {
      const result = await undo();
      if (result !== undefined) stderr.write(`Taken back: ${result}\n`);
    } catch (error) {
      stderr.write(`Cannot take back "${text}": ${(error as Error).message}\n`);
    }
  }
}

function failureOf({ text }: Step, error: unknown): unknown {
  if (!(error instanceof Error) || error instanceof QuietExit) return error;
  const exitCode = error instanceof CliError ? error.exitCode : exitCodes.error;
  return new CliError(exitCode, `cannot ${text}: ${error.message}`, { cause: error });
}
