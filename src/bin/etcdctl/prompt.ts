// Prompts at a terminal.

import { badArguments, CliError, type CliIo, exitCodes } from "../../platform/cli/index.ts";
import { fromAdminError } from "./admin-adapter.ts";

/** Wrong answers to one question before giving up: standard input may not be a person. */
const attemptsMax = 5;

export interface Question {
  readonly text: string;
  /** Used for an empty answer. */
  readonly fallback?: string;
  /** @throws {CliError} or {AdminError} saying what is allowed */
  check?(response: string): void;
}

/**
 * Questions are printed to standard error, as the file may go to standard output.
 * @throws {CliError} at the end of the input
 */
export async function ask(io: CliIo, { text, fallback, check }: Question): Promise<string> {
  const shown = fallback === undefined ? `${text}: ` : `${text} [${fallback}]: `;
  for (let attempt = 1; ; attempt++) {
    io.stderr.write(shown);
    const line = await io.stdin.readLine();
    if (line === undefined) throw new CliError(exitCodes.interrupted, "the questions were not answered");
    const response = line.trim() || (fallback ?? "");
    try {
      if (response === "") throw badArguments("an answer is needed");
      check?.(response);
      return response;
    } catch (thrown) {
      const error = fromAdminError(thrown);
      if (!(error instanceof CliError) || attempt === attemptsMax) throw error;
      io.stderr.write(`${error.message}\n`);
    }
  }
}

export function oneOf(...words: readonly string[]): (response: string) => void {
  return (response) => {
    if (!words.includes(response)) throw badArguments(`one of ${words.join(", ")} is needed`);
  };
}
