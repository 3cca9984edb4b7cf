import { readFileSync, writeFileSync } from "node:fs";
import { redactArguments } from "../base/index.ts";

let given: readonly string[] = [];

/** What `redactSecrets` has returned, for a program that executes itself again. */
export function getGivenArguments(): readonly string[] {
  return given;
}

/**
 * Hides passwords, tokens and keys from other processes. Call it first.
 * @returns the arguments after the program's name, as given; `process.argv` and `ps` have them without secrets from now
 * on
 */
export function redactSecrets(): readonly string[] {
  leaveMemoryOutOfCoreFiles();
  given = process.argv.slice(2);
  const shown = redactArguments(given);
  if (shown.some((text, place) => text !== given[place])) {
    process.argv.splice(2, given.length, ...shown);
    showCommandLine(shown);
  }
  return given;
}

/**
 * A core size limit of 0 is not enough: programs that the kernel pipes core files to may ignore it. The file is absent
 * without /proc, and not writable in some sandboxes.
 */
function leaveMemoryOutOfCoreFiles(): void {
  try {
    writeFileSync("/proc/self/coredump_filter", "0");
  } catch {}
}

/** Node writes the title over the command line that `ps` shows, and changes the name that `top` shows as well. */
function showCommandLine(shown: readonly string[]): void {
  try {
    const name = readFileSync("/proc/self/comm");
    const whole = readFileSync("/proc/self/cmdline", "utf8").split("\0").slice(0, -1);
    process.title = [...whole.slice(0, -shown.length), ...shown].join(" ");
    writeFileSync("/proc/self/comm", name);
  } catch {}
}
