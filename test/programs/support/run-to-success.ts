import { type CommandOptions, runCommand } from "../../support/command.ts";

/** Deadline of every wait in this directory. It only detects a hang. */
export const hangMs = 120_000;

/** For `eventually`. Polls are rare, as each costs the programs a request. */
export const slowPolls = { withinMs: hangMs, everyMs: 250 } as const;

/** @returns standard output @throws {Error} Unless it exits with 0. */
export async function runToSuccess(command: readonly string[], options: CommandOptions = {}): Promise<string> {
  const { exit, stdout, stderr } = await runCommand(command[0]!, command.slice(1), { timeoutMs: hangMs, ...options });
  if (exit !== 0) throw new Error(`${command.join(" ")} exited with ${exit}:\n${stdout}${stderr}`);
  return stdout;
}
