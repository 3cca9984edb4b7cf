// Prompts at a terminal.

import { badArguments, CliError, type CliIo, exitCodes } from "../../platform/cli/index.ts";
import { fromAdminError } from "./admin-adapter.ts";

/** A prompt fails after this many invalid replies, because the input may come from a program. */
const attemptsMax = 5;

export interface Prompt {
  readonly text: string;
  /** Used for an empty reply. */
  readonly fallback?: string;
  /** @throws {CliError} or {AdminError} saying what is allowed */
  check?(response: string): void;
}

/**
 * Prompts are printed to standard error, because `init --file -` prints the settings to standard output.
 * @throws {CliError} at the end of the input
 */
export async function promptLine(io: CliIo, { text, fallback, check }: Prompt): Promise<string> {
  const shown = fallback === undefined ? `${text}: ` : `${text} [${fallback}]: `;
  for (let attempt = 1; ; attempt++) {
    io.stderr.write(shown);
    const line = await io.stdin.readLine();
    if (line === undefined)
      throw new CliError(exitCodes.interrupted, "the input ended before all prompts were answered");
    const response = line.trim() || (fallback ?? "");
    try {
      if (response === "") throw badArguments("a value is required");
      check?.(response);
      return response;
    } catch (thrown) {
      const error = fromAdminError(thrown);
      if (!(error instanceof CliError) || attempt === attemptsMax) throw error;
      io.stderr.write(`${error.message}\n`);
    }
  }
}

/** Accepts y, yes, n and no, in any case. @throws {CliError} at the end of the input */
export async function promptYesNo(io: CliIo, prompt: Omit<Prompt, "check">): Promise<boolean> {
  const check = (response: string): void => oneOf("yes", "no", "y", "n")(response.toLowerCase());
  return /^y/i.test(await promptLine(io, { ...prompt, text: `${prompt.text} yes or no`, check }));
}

export function oneOf(...words: readonly string[]): (response: string) => void {
  return (response) => {
    if (!words.includes(response)) throw badArguments(`expected one of ${words.join(", ")}`);
  };
}
