// Commands that upstream does not have report their results through an `Outcome`, either as text for people or as JSON
// for configuration management tools.

import { escapeControls } from "../base/index.ts";
import type { CliInvocation } from "./command.ts";
import { parseOutputFormat } from "./write-out.ts";

export interface Outcome {
  readonly isJson: boolean;
  readonly isDryRun: boolean;
  /** With `-w json`, all lines go to standard error, so that standard output has only the result. */
  readonly reporter: { info(line: string): void; warn(line: string): void };
  /**
   * Prints the result as one JSON object, if `-w json` is given.
   * @param changed - Whether the command has changed something or, with `--dry-run`, would do so.
   */
  finish(changed: boolean, fields?: object): void;
}

/** In etcdctl, call it after `prepare` or `loadCommandConfig`, which apply the variable ETCDCTL_WRITE_OUT. */
export function openOutcome({ flags, io }: CliInvocation): Outcome {
  const isJson = parseOutputFormat(flags) === "json";
  const isDryRun = flags.find("dry-run") !== undefined && flags.bool("dry-run");
  const format = (line: string): string => `${line.replace(/[^\t\n]+/g, escapeControls)}\n`;
  const print = (line: string): void => io.stdout.write(format(line));
  const warn = (line: string): void => io.stderr.write(format(line));
  return {
    isJson,
    isDryRun,
    reporter: { info: isJson ? warn : print, warn },
    finish(changed, fields) {
      if (isJson) print(JSON.stringify({ changed, ...(isDryRun && { dryRun: true }), ...fields }));
    },
  };
}
