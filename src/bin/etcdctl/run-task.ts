// The flow of every cluster command: print the plan, prompt for confirmation, and run the steps.

import type { TaskOptions } from "../../admin/cluster/options.ts";
import { runTask, type Task } from "../../admin/cluster/steps.ts";
import { badArguments, type CliInvocation, type CliIo, exitCodes, QuietExit } from "../../platform/cli/index.ts";
import { createReporter } from "./admin-adapter.ts";
import { oneOf, promptLine } from "./prompt.ts";

export function readTaskOptions({ flags, io }: CliInvocation): TaskOptions {
  return { waitMs: flags.durationMs("wait"), env: io.env, now: () => io.date() };
}

export async function confirmAndRun({ flags, io }: CliInvocation, task: Task): Promise<void> {
  const reporter = createReporter(io);
  reporter.info(`${task.title}:`);
  for (const [at, { text }] of task.steps.entries()) reporter.info(`  ${at + 1}. ${text}`);
  for (const note of task.notes) reporter.info(`Note: ${note}`);
  if (flags.bool("dry-run")) return;
  if (!flags.bool("yes")) await confirm(io);
  await runTask(task, reporter);
}

async function confirm(io: CliIo): Promise<void> {
  if (!io.stdin.isTerminal) {
    throw badArguments("without a terminal --yes is needed to continue, or --dry-run to show the plan only");
  }
  const response = await promptLine(io, { text: "Continue? yes or no", check: oneOf("yes", "no") });
  if (response === "yes") return;
  io.stdout.write("Nothing was changed\n");
  throw new QuietExit(exitCodes.error);
}
