import { readFileSync, writeFileSync } from "node:fs";
import { redactArguments } from "../base/index.ts";

let given: readonly string[] = [];

/** Returns the unredacted arguments that `redactSecrets` has saved, for a program that re-executes itself. */
export function getGivenArguments(): readonly string[] {
  return given;
}

/**
 * Hides passwords, tokens and keys from `process.argv`, `ps` and core files. Call it before anything else.
 * @returns the original arguments after the program's name, including their secrets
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
 * Excludes the process's memory from core files. A core size limit of 0 is not enough, because a program that the
 * kernel pipes core files to may ignore it. Errors are ignored, as /proc may be missing or read-only in a sandbox.
 */
function leaveMemoryOutOfCoreFiles(): void {
  try {
    writeFileSync("/proc/self/coredump_filter", "0");
  } catch {}
}

/** Replaces the command line that `ps` shows. Setting the title also changes the process name, so that is restored. */
function showCommandLine(shown: readonly string[]): void {
  try {
    const name = readFileSync("/proc/self/comm");
    const whole = readFileSync("/proc/self/cmdline", "utf8").split("\0").slice(0, -1);
    process.title = [...whole.slice(0, -shown.length), ...shown].join(" ");
    writeFileSync("/proc/self/comm", name);
  } catch {}
}
