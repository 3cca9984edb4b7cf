// The flow of every cluster command: print the plan, prompt for confirmation, run the steps, and check the result.

import { confirmOutcome } from "../../admin/cluster/confirm-outcome.ts";
import type { TaskOptions } from "../../admin/cluster/options.ts";
import { listNotes, runTask, type Task } from "../../admin/cluster/steps.ts";
import { verifyHost } from "../../admin/doctor/verify-host.ts";
import {
  badArguments,
  CliError,
  type CliInvocation,
  type CliIo,
  exitCodes,
  openOutcome,
} from "../../platform/cli/index.ts";
import { promptYesNo } from "./prompt.ts";

export function readTaskOptions({ flags, io }: CliInvocation): TaskOptions {
  return { waitMs: flags.durationMs("wait"), env: io.env, now: () => io.date() };
}

/** @param plan - Changes nothing. It is called again after the steps. */
export async function confirmAndRun(invocation: CliInvocation, plan: () => Promise<Task>): Promise<void> {
  const task = await plan();
  const { flags, io } = invocation;
  const { reporter, isDryRun, finish } = openOutcome(invocation);
  const { title } = task;
  const notes = await listNotes(task);
  const steps = task.steps.map(({ text }) => text);
  const changed = steps.length > 0;
  reporter.info(changed ? `${title}:` : `Nothing to do: ${title}`);
  for (const [at, text] of steps.entries()) reporter.info(`  ${at + 1}. ${text}`);
  for (const note of notes) reporter.info(`Note: ${note}`);
  if (!isDryRun) {
    if (changed && !flags.bool("yes")) await confirm(io);
    const verify = async (): Promise<void> => {
      await task.verify?.();
      await confirmOutcome(task, plan);
      // Other commands concern this machine only if they have changed its cluster.
      const isSetup = invocation.path.some(({ name }) => name === "init" || name === "convert");
      const endpoints = isSetup || !flags.isGiven("endpoints") ? undefined : flags.list("endpoints");
      if (flags.find("file") && (isSetup || changed)) await verifyHost(flags.text("file"), endpoints);
    };
    await runTask({ ...task, verify }, reporter);
  }
  finish(changed, { summary: title, steps, notes, ...task.details });
}

async function confirm(io: CliIo): Promise<void> {
  if (!io.stdin.isTerminal) {
    throw badArguments("without a terminal --yes is needed to continue, or --dry-run to show the plan only");
  }
  if (await promptYesNo(io, { text: "Continue?" })) return;
  throw new CliError(exitCodes.error, "nothing was changed");
}
